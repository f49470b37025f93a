// Scores the epochs of a convolutional network, and turns the best into the result of its fit.
#pragma once

#include <optional>
#include <utility>

#include "ml/ensemble/fit_control.h"
#include "ml/ensemble/fit_record.h"
#include "ml/learners/cnn/cnn_config.h"
#include "ml/learners/cnn/network_trainer.h"
#include "ml/metrics/metric.h"

namespace gradmill::ml {

/// The FitRecord::parameters of a convolutional network. The views refer to the encoded bytes.
struct CnnParameters {
  Metrics scores{};             ///< See TrainedBackbone.
  bool is_frozen = false;       ///< See TrainedBackbone.
  std::string_view head{};      ///< See NetworkTrainer.
  std::string_view backbone{};  ///< See NetworkTrainer.

  [[nodiscard]] std::string encode() const;
  /// Throws Error(kInvalidInput) for malformed bytes.
  [[nodiscard]] static CnnParameters decode(std::string_view bytes);
};

enum class EpochVerdict { kBest, kWorse, kDiverged };

struct EpochHistory {
  /// The cost by the chosen metric, and the log loss, which breaks ties. Lower is better.
  using Rank = std::pair<double, double>;

  std::vector<EpochMetrics> curve{};
  std::optional<Rank> frozen{};
  std::optional<Rank> trained{};  ///< Of the best epoch after the frozen one.
  std::uint32_t best_epoch = 0;
  HeldOut best{};

  /// Records a one-based epoch. Epoch 0 is the head on the frozen backbone. Throws
  /// Error(kInvalidInput) if `held_out` is empty or has a wrong shape.
  [[nodiscard]] EpochVerdict add(const CnnConfig& config,
                                 std::uint32_t epoch,
                                 const TrainingTotals& totals,
                                 const HeldOut& held_out);

  /// Returns FitResult::training, given the head and the backbone of the best epoch.
  [[nodiscard]] TrainingResult result(const CnnConfig& config,
                                      std::string_view head,
                                      std::string_view backbone) const;
};

auto as_tuple(MaybeConst<EpochHistory> auto& history) {
  return std::tie(history.curve, history.frozen, history.trained, history.best_epoch, history.best);
}

}  // namespace gradmill::ml
