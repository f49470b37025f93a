// The batches of a prediction job: cutting rows into tasks, and merging their results.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "job/task.h"
#include "protocol/file_content.h"
#include "protocol/job_specification.h"

namespace gradmill::job {

/// Consecutive rows of one shard.
struct Batch {
  std::uint64_t first_row = 0;  ///< Within the job.
  std::uint32_t rows = 0;
  std::uint32_t shard = 0;
  std::uint64_t offset = 0;  ///< The first row within the shard.
  Blob predictions{};        ///< The task's output, once it has finished.

  [[nodiscard]] std::uint64_t end_row() const { return first_row + rows; }
  [[nodiscard]] bool is_finished() const { return predictions.bytes != nullptr; }
};

/// Maps a job's rows to its shards.
class BatchCutter {
 public:
  explicit BatchCutter(std::span<const std::uint64_t> shard_rows);

  /// Returns the batch of up to `rows_max` rows that starts at `first_row`, which must exist.
  [[nodiscard]] Batch cut(std::uint64_t first_row, std::uint32_t rows_max) const;

 private:
  std::vector<std::uint64_t> bounds_;  // The first row of each shard, then the total.
};

/// Checks the output of a task on `rows` rows; see Task::verify.
[[nodiscard]] std::string predictions_defect(const ServedModel& model,
                                             std::uint32_t rows,
                                             std::string_view bytes);

/// Returns the task that predicts `batch`.
[[nodiscard]] Task batch_task(const std::shared_ptr<const JobSpecification>& specification,
                              TaskKey key,
                              const Batch& batch);

/// Returns a task without a key that embeds `items` for training, with the backbone of `plan`.
[[nodiscard]] Task embedding_task(const SourcePlan& plan, std::vector<FileContent> items);

/// The predictions of consecutive batches.
struct MergedBatches {
  Blob predictions;  ///< In the format of packed(), with a digest.
  std::uint64_t rows = 0;
  std::uint64_t misclassified = 0;  ///< 0 unless the job has labels.
  std::uint64_t unlabelled = 0;
};

/// Concatenates the results of finished batches, replaces the predictions of incomplete rows with
/// errors, and compares the others with their labels. Errors of `load` propagate.
[[nodiscard]] MergedBatches merge_batches(const JobSpecification& specification,
                                          std::span<const Batch> batches,
                                          const BlobLoader& load);

/// Returns Task::items for an output of packed() predictions.
[[nodiscard]] ItemRetry prediction_retry(const PredictionLayout& layout);

}  // namespace gradmill::job
