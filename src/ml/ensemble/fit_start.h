// Everything that a fit derives from its training rows before the first step.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/ensemble/fit_record.h"
#include "ml/training/batch_trainer.h"

namespace gradmill::ml {

struct FoldRows {
  std::vector<std::uint32_t> training;
  std::vector<std::uint32_t> held_out;
};

/// Divides the rows of a shard for a fit. Either part may be empty.
template <class T>
[[nodiscard]] FoldRows split_fold(const SampleRows<T>& samples,
                                  const FitSpec& spec,
                                  std::uint32_t folds) {
  FoldRows rows;
  rows.training.reserve(samples.rows());
  for (std::uint32_t row = 0; row < samples.rows(); ++row) {
    const bool is_held_out = spec.refit_epoch == 0 && samples.is_held_out(row, spec.fold, folds);
    (is_held_out ? rows.held_out : rows.training).push_back(row);
  }
  return rows;
}

/// Returns up to `count` evenly spaced `rows` with their labels and weights, but without outputs.
template <class T>
[[nodiscard]] HeldOut held_out_truth(const SampleRows<T>& samples,
                                     std::span<const std::uint32_t> rows,
                                     std::size_t count) {
  HeldOut held_out;
  count = std::min(count, rows.size());
  for (std::size_t n = 0; n < count; ++n) {
    const std::uint32_t row = held_out.rows.emplace_back(rows[n * rows.size() / count]);
    if (samples.target_count() == 0) {
      held_out.truth.push_back(samples.labels()[row]);
    }
    for (std::size_t k = 0; k < samples.target_count(); ++k) {
      held_out.truth.push_back(samples.raw_targets(row)[k]);
    }
    if (!samples.weights().empty()) {
      held_out.weights.push_back(samples.weights()[row]);
    }
  }
  return held_out;
}

/// Returns whether a fit scales its inputs by input_relevance().
[[nodiscard]] inline bool uses_relevance(const TrainingConfig& rule) {
  return !rule.inputs.empty() && rule.relevance_power > 0 && rule.optimizer == Optimizer::kAdam;
}

template <class T>
struct FitStart {
  std::vector<T> parameters{};     ///< See MemberSpec.
  std::vector<float> relevance{};  ///< See input_relevance(). Empty unless uses_relevance().
};

/// Prepares a fit, reading only the labels of the training `rows`.
template <class T>
[[nodiscard]] FitStart<T> prepare_fit(const TrainingConfig& rule,
                                      const SampleRows<T>& samples,
                                      std::span<const std::uint32_t> rows);

/// Returns the seeded parameters of prepare_fit(), as far as they are known without the rows.
template <class T>
[[nodiscard]] std::vector<T> seeded_parameters(const TrainingConfig& rule,
                                               std::span<const float> relevance);

}  // namespace gradmill::ml
