#include "ml/ensemble/training_log.h"

#include <algorithm>
#include <cmath>

#include "ml/ensemble/fit_progress.h"

namespace gradmill::ml {
namespace {

BatchLoss joined_losses(const BatchLoss& first, const BatchLoss& second) {
  const std::uint32_t batches = first.batches + second.batches;
  const double share = static_cast<double>(second.batches) / batches;
  return {second.batch, batches, (1 - share) * first.loss + share * second.loss};
}

}  // namespace

void TrainingLog::add_loss(std::uint32_t batch, double loss) {
  if (!std::isfinite(loss)) {
    return;
  }
  if (!losses.empty() && losses.back().batches < losses.front().batches) {
    losses.back() = joined_losses(losses.back(), {batch, 1, loss});
    return;
  }
  if (losses.size() >= kBatchLossesMax) {
    for (std::size_t n = 0; n < kBatchLossesMax / 2; ++n) {
      losses[n] = joined_losses(losses[2 * n], losses[2 * n + 1]);
    }
    losses.resize(kBatchLossesMax / 2);
  }
  losses.push_back({batch, 1, loss});
}

void TrainingLog::add_seconds(std::uint32_t epoch, double seconds) {
  epoch_seconds.resize(std::max(epoch_seconds.size(), std::size_t{epoch} + 1));
  epoch_seconds[epoch] += seconds;
}

std::optional<double> TrainingLog::seconds_per_epoch(std::size_t epochs) const {
  double sum = 0;
  int measured = 0;
  for (std::size_t n = 0; n < std::min(epochs, epoch_seconds.size()); ++n) {
    sum += epoch_seconds[n];
    measured += epoch_seconds[n] > 0 ? 1 : 0;
  }
  return measured == 0 ? std::nullopt : std::optional(sum / measured);
}

bool TrainingLog::is_valid() const {
  constexpr double kSecondsMax = 1e9;
  return losses.size() <= kBatchLossesMax && epoch_seconds.size() <= kCurvePointsMax &&
         std::ranges::all_of(losses, [](const auto& point) { return std::isfinite(point.loss); }) &&
         std::ranges::all_of(epoch_seconds,
                             [](double seconds) { return seconds >= 0 && seconds <= kSecondsMax; });
}

}  // namespace gradmill::ml
