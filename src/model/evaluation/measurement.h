// Computes the full set of validation metrics for a job's weights.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/blob_loader.h"
#include "ml/predictor.h"
#include "model/evaluation/scores.h"
#include "protocol/job_specification.h"

namespace gradmill::evaluation {

/// Incrementally evaluates a job's model on its validation rows. An ensemble without validation
/// rows is cross-validated: each trained member predicts its held-out fold. Not thread-safe.
class Measurement {
 public:
  /// Prepares to evaluate the model `weights` from training round `round` on a job's validation
  /// data, subsampled evenly to about `rows_max` rows. `load` provides the job's shards.
  Measurement(std::shared_ptr<const JobSpecification> specification,
              BlobLoader load,
              std::uint32_t round,
              Blob weights,
              std::uint64_t rows_max = UINT64_MAX);

  /// Evaluates the model on further rows for about one millisecond. Returns true while work
  /// remains. Errors of the loader propagate, and the call can then be repeated.
  [[nodiscard]] bool advance();

  /// Returns the model's evaluation scores. Call only after advance() has returned false, which
  /// means that evaluation is complete.
  [[nodiscard]] const Scores& scores() const { return *scores_; }
  /// Returns the number of regression rows skipped because a target or prediction overflowed.
  [[nodiscard]] std::uint64_t rows_left_out() const { return rows_left_out_; }

 private:
  /// Evenly spaced rows of one data shard, such as a cross-validation fold, that remain to be
  /// evaluated with the same model weights.
  struct Part {
    BlobRef shard;
    std::string_view parameters;
    std::uint32_t first = 0;
    std::uint32_t rows = 0;
    std::uint32_t stride = 1;
  };

  void begin();
  void score(const ml::Shard& rows);

  const std::shared_ptr<const JobSpecification> specification_;
  const BlobLoader load_;
  Blob shard_;  // The shard that is being evaluated.
  const std::uint32_t round_;
  const Blob weights_;
  const std::uint64_t rows_max_;
  std::vector<Part> parts_;
  std::size_t part_ = 0;
  std::optional<ml::Predictor> predictor_;
  std::optional<Scores> scores_;
  std::uint64_t rows_left_out_ = 0;
};

}  // namespace gradmill::evaluation
