// The join stage: merges the stripes of all partitions into shards, and completes the plan.
#pragma once

#include <functional>
#include <span>

#include "pipeline/plan/table_plan.h"
#include "pipeline/plan/training_job.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// The result of an encoding task.
struct EncodedPart {
  Blob summary;               ///< stage_result() returns what EncodedPartition views.
  std::vector<Blob> stripes;  ///< They may have no bytes; see StageOutput::parts.
};

/// The result of the encode stage.
struct EncodedTable {
  TablePlan plan;
  std::vector<EncodedPart> training{};
  std::vector<EncodedPart> validation{};
  std::vector<Blob> cell_sums{};  ///< See EnsemblePlan.
};

/// Returns the embedding of a value of an embedded column. A missing value is the empty string.
using EmbeddingOf = std::function<std::span<const float>(std::string_view value)>;

/// Builds the shards, and adds to the plan what depends on all rows: class weights, standardization
/// and exact counts. finish_job() must follow. Throws Error(kInvalidInput) if a fold has no rows,
/// and Error(kCancelled) after a stop request.
[[nodiscard]] TrainingJob join_partitions(EncodedTable encoded,
                                          const TrainingOptions& options,
                                          StageRunner& runner);

/// The same in this process, for a table with embedded columns. `load` provides its stripes.
[[nodiscard]] TrainingJob join_partitions(EncodedTable encoded,
                                          const TrainingOptions& options,
                                          const EmbeddingOf& embedding_of,
                                          const BlobLoader& load = loader_of({}));

/// Lets this process run the tasks of join_partitions().
void register_join_stages();

/// Notes the recipe of a job that has its shards, and stores its warnings in its plan. Throws
/// Error(kInvalidInput) if a coordinator would reject the job.
void finish_job(TrainingJob& job, const TrainingOptions& options);

}  // namespace gradmill::pipeline
