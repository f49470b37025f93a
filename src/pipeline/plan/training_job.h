// Builds a training job from data and options. The same job can run locally or on a cluster.
#pragma once

#include <set>
#include <vector>

#include "base/blob.h"
#include "base/blob_loader.h"
#include "pipeline/embed/column_embeddings.h"
#include "pipeline/options/training_options.h"
#include "pipeline/read/data_set.h"
#include "protocol/file_name.h"
#include "protocol/job_specification.h"

namespace gradmill::pipeline {

struct TrainingJob {
  JobSpecification specification;
  std::vector<Blob> blobs{};  ///< The job's inputs, except those that are stored or deferred.
  table::Schema schema{};     ///< With notes and warnings for the user. Empty for a SourcePlan.
  BlobLoader deferred_blobs = loader_of({});  ///< Builds the inputs that are too large to hold.
  std::vector<FileRef> inputs{};              ///< The stored tables that the data comes from.
};

/// Builds a training job: infers the schema, fits the encoder, chooses the hyperparameters and
/// encodes the data into shards.
///
/// Except with full-batch gradient descent, the job does not depend on row order, file boundaries
/// or CSV dialect. Throws Error(kInvalidInput) if the data is unusable (for example, a single class
/// or too few rows) or if a coordinator would reject the job.
///
/// With `embeddings`, the job trains a head; see engine/embed/head_training.h.
[[nodiscard]] TrainingJob plan_and_encode(DataSet data,
                                          TrainingOptions options,
                                          ColumnEmbeddings embeddings = {});

/// What is known about a job on a table before its texts are embedded.
struct JobPreview {
  std::set<std::string> texts;  ///< Those whose embeddings plan_and_encode() will need.
  TableOrigin table;            ///< Only its validation rows are final.
  table::Schema schema;
};

/// Plans a job with embeddings of `width` floats. Most errors of plan_and_encode() occur here
/// too.
[[nodiscard]] JobPreview preview_training_job(DataSet data,
                                              TrainingOptions options,
                                              std::uint32_t width);

}  // namespace gradmill::pipeline
