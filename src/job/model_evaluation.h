// The part of assembling a model whose work grows with the held-out rows.
#pragma once

#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "base/blob_loader.h"
#include "ml/decision.h"
#include "ml/ensemble/portfolio.h"
#include "ml/metrics/scores.h"
#include "model/evaluation/interval_calibration.h"
#include "protocol/job_specification.h"

namespace gradmill::job {

/// The weights of a job's candidates, and the scores of the resulting model.
struct ModelEvaluation {
  std::vector<ml::CandidateResult> candidates{};  ///< Empty for a single network.
  Metrics metrics{};
  ml::Scores::Confusions confusions{};
  std::string quality_warning{};  ///< See evaluation::quality_warning().
  evaluation::IntervalCalibration intervals{};
  std::uint64_t rows_left_out = 0;
  ml::Decision decision{};
  std::string plots{};            ///< See evaluation::plots_text().
  std::string leaderboard{};      ///< See evaluation::make_leaderboard() and encode_leaderboard().
  std::vector<double> offsets{};  ///< See evaluation::balance_totals().
};

/// `results` are those of evaluation::trained_members(), and `errors` the validation errors of a
/// single network's rounds. Only the evaluation that `is_final` has a leaderboard and offsets, and
/// may load the first shard. Throws like evaluation::measure().
[[nodiscard]] ModelEvaluation evaluate_results(const JobSpecification& specification,
                                               std::span<const Blob> results,
                                               std::span<const double> errors,
                                               const BlobLoader& load,
                                               const std::stop_token& stop,
                                               bool is_final = true);

[[nodiscard]] std::string encode_evaluation(const ModelEvaluation& evaluated);
/// Throws Error(kInvalidInput) for malformed bytes.
[[nodiscard]] ModelEvaluation decode_evaluation(std::string_view bytes);

}  // namespace gradmill::job
