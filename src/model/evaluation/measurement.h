// Computes the full set of validation metrics for a job's weights.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/blob_loader.h"
#include "ml/ensemble/fit_record.h"
#include "ml/metrics/scores.h"
#include "ml/predictor.h"
#include "protocol/job_specification.h"

namespace gradmill::evaluation {

/// Returns whether a job's prediction intervals come from its validation rows, because it has no
/// out-of-fold predictions.
[[nodiscard]] bool needs_validation_residuals(const TrainingPlan& plan);

/// Incrementally evaluates a job's model on its validation rows. An ensemble without validation
/// rows is cross-validated: it is scored by the out-of-fold predictions that its fits recorded. Not
/// thread-safe.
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
  [[nodiscard]] const ml::Scores& scores() const { return *scores_; }
  /// Returns the number of regression rows skipped because a target or prediction overflowed.
  [[nodiscard]] std::uint64_t rows_left_out() const { return rows_left_out_; }
  /// Returns the residual_quantiles() of the evaluated rows, or an empty string unless
  /// needs_validation_residuals().
  [[nodiscard]] std::string validation_residuals() const;

 private:
  /// Evenly spaced rows of one validation shard that remain to be evaluated.
  struct Part {
    BlobRef shard;
    std::uint32_t first = 0;
    std::uint32_t rows = 0;
  };

  void begin();
  void advance_part();
  void advance_out_of_fold();
  void score(const ml::Shard& rows);
  void score_class(std::uint32_t label, std::span<const double> probabilities);
  void score_targets(std::span<const double> targets, std::span<const double> predicted);

  const std::shared_ptr<const JobSpecification> specification_;
  const BlobLoader load_;
  Blob shard_;  // The shard that is being evaluated.
  const std::uint32_t round_;
  const Blob weights_;
  const std::uint64_t rows_max_;
  std::vector<Part> parts_;
  std::size_t part_ = 0;
  std::uint32_t stride_ = 1;
  std::uint32_t chunk_rows_ = 0;
  std::optional<ml::Predictor> predictor_;
  ml::HeldOut out_of_fold_;
  std::size_t out_of_fold_row_ = 0;
  std::optional<ml::Scores> scores_;
  std::uint64_t rows_left_out_ = 0;
  ml::HeldOut residual_rows_;          // Evenly subsampled. Only its truth and outputs are set.
  std::uint64_t residual_stride_ = 0;  // 0 if no residuals are needed.
};

}  // namespace gradmill::evaluation
