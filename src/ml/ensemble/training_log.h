// What a fit with long epochs records for display. It never affects the fit's result.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/fields.h"

namespace gradmill::ml {

/// The mean training loss per row of consecutive batches.
struct BatchLoss {
  std::uint32_t batch = 0;  ///< The last of them, counted from 1 across all epochs.
  std::uint32_t batches = 1;
  double loss = 0;

  friend bool operator==(const BatchLoss&, const BatchLoss&) = default;
};

inline constexpr std::size_t kBatchLossesMax = 256;
/// Bounds the encoded size of a TrainingLog.
inline constexpr std::size_t kTrainingLogBytesMax = 16U << 10U;

struct TrainingLog {
  /// Covers all batches. When it has kBatchLossesMax points, neighbours are merged.
  std::vector<BatchLoss> losses{};
  /// The measured time of each epoch so far, with its validation. It is 0 for an epoch that ran
  /// under version 0.3.
  std::vector<double> epoch_seconds{};

  /// Appends the loss of a batch, unless it is not finite.
  void add_loss(std::uint32_t batch, double loss);
  /// Adds time to the zero-based `epoch`.
  void add_seconds(std::uint32_t epoch, double seconds);

  /// Returns the mean time of those of the first `epochs` that were measured.
  [[nodiscard]] std::optional<double> seconds_per_epoch(std::size_t epochs) const;
  /// Checks a log from an untrusted source.
  [[nodiscard]] bool is_valid() const;
};

auto as_tuple(MaybeConst<BatchLoss> auto& point) {
  return std::tie(point.batch, point.batches, point.loss);
}
auto as_tuple(MaybeConst<TrainingLog> auto& log) { return std::tie(log.losses, log.epoch_seconds); }

}  // namespace gradmill::ml
