// Builds a training job from data and options. The same job can run locally or on a cluster.
#pragma once

#include <vector>

#include "base/blob.h"
#include "engine/embed/column_embeddings.h"
#include "engine/options/training_options.h"
#include "engine/read/data_set.h"
#include "protocol/job_specification.h"

namespace gradmill::engine {

struct TrainingJob {
  JobSpecification specification;
  /// The serialised data shards and initial weights, which the job specification refers to by
  /// digest.
  std::vector<Blob> blobs;
  table::Schema schema;  ///< The inferred schema, with notes and warnings for the user.
};

/// Builds a training job: infers the schema, fits the encoder, chooses the hyperparameters and
/// encodes the data into shards.
///
/// Except with full-batch gradient descent, the job does not depend on row order, file boundaries
/// or CSV dialect. Throws Error(kInvalidInput) if the data is unusable (for example, a single class
/// or too few rows) or if a coordinator would reject the job.
///
/// With `embeddings`, the job trains a head; see engine/embed/head_training.h.
[[nodiscard]] TrainingJob make_training_job(DataSet data,
                                            TrainingOptions options,
                                            ColumnEmbeddings embeddings = {});

}  // namespace gradmill::engine
