#include "ml/learners/cnn/image_shard.h"

#include <algorithm>

#include "base/error.h"
#include "ml/numerics/split_mix.h"
#include "ml/parameter_bytes.h"
#include "ml/training/schedule.h"

namespace gradmill::ml {
namespace {

constexpr double kWarmUpFraction = 0.1;

std::vector<std::uint32_t> evenly_spaced(const std::vector<std::uint32_t>& rows, std::size_t most) {
  std::vector<std::uint32_t> sample(std::min(rows.size(), most));
  for (std::size_t n = 0; n < sample.size(); ++n) {
    sample[n] = rows[n * rows.size() / sample.size()];
  }
  return sample;
}

}  // namespace

std::uint32_t steps_per_epoch(std::uint64_t rows, std::uint32_t batch_size) {
  return static_cast<std::uint32_t>(std::min((rows + batch_size - 1) / batch_size, rows / 2));
}

ImageShard::ImageShard(const CnnConfig& config,
                       const BorrowedShard& images,
                       NetworkTrainer& trainer,
                       std::uint32_t shards)
    : config_(config), images_(images), trainer_(trainer) {
  for (std::uint32_t row = 0; row < images.blocks.size(); ++row) {
    (images.blocks[row] == 0 ? held_out_ : training_).push_back(row);
  }
  require_input(std::holds_alternative<const std::uint8_t*>(images.values) &&
                    training_.size() >= 2 && shards > 0,
                "the shard has no training images");
  probed_ = evenly_spaced(training_, kProbeRowsMax / shards);
  held_out_ = evenly_spaced(held_out_, scored_images_max(config.classes) / shards);
}

bool ImageShard::extract_features(Examples& features) {
  Examples batch = gather(batch_after(probed_, features.labels.size()));
  if (batch.labels.empty()) {
    return false;
  }
  batch.values = trainer_.features(batch);
  features.append(batch);
  return true;
}

void ImageShard::start_fine_tuning(const Examples& features) {
  constexpr std::size_t kSampleRows = 64;
  trainer_.fit_head(features);
  trainer_.adapt_statistics(gather(evenly_spaced(training_, kSampleRows)));
}

bool ImageShard::predict_held_out(HeldOut& held_out) {
  const std::span<const std::uint32_t> rows = batch_after(held_out_, held_out.rows.size());
  if (rows.empty()) {
    return false;
  }
  const Examples batch = gather(rows);
  const std::vector<float> logits = parameters_from<float>(trainer_.logits(batch));
  held_out.append({{rows.begin(), rows.end()},
                   {batch.labels.begin(), batch.labels.end()},
                   batch.weights,
                   {logits.begin(), logits.end()}});
  return true;
}

TrainingTotals ImageShard::train(std::uint32_t epoch, std::uint32_t step, double rate_factor) {
  require_input(epoch < config_.epochs && step < steps(), "the training step is out of range");
  const std::uint64_t key = SplitMix64(SplitMix64(config_.seed).next() ^ epoch).next();
  if (std::exchange(order_epoch_, epoch) != epoch) {
    order_ = training_;
    SplitMix64 random(key);
    for (std::uint32_t n = 1; n < order_.size(); ++n) {
      std::swap(order_[n], order_[random.below(n + 1)]);
    }
  }
  const std::size_t first = step * order_.size() / steps();
  const std::size_t end = (step + 1) * order_.size() / steps();
  const double position = (epoch + (step + 0.5) / steps()) / config_.epochs;
  const double scheduled =
      std::min(position / kWarmUpFraction, schedule_factor(Schedule::kCosine, position));
  return trainer_.step(gather(std::span(order_).subspan(first, end - first)),
                       config_.learning_rate * scheduled * rate_factor,
                       SplitMix64(key ^ step).below(UINT32_MAX));
}

Examples ImageShard::gather(std::span<const std::uint32_t> rows) const {
  const auto* const pixels =
      reinterpret_cast<const char*>(std::get<const std::uint8_t*>(images_.values));
  Examples batch;
  batch.values.reserve(rows.size() * images_.features);
  for (const std::size_t row : rows) {
    batch.values.append(pixels + row * images_.features, images_.features);
    batch.labels.push_back(images_.labels[row]);
    batch.weights.push_back(images_.weights.empty() ? 1 : images_.weights[row]);
  }
  return batch;
}

std::span<const std::uint32_t> ImageShard::batch_after(std::span<const std::uint32_t> rows,
                                                       std::size_t done) const {
  rows = rows.subspan(std::min(done, rows.size()));
  return rows.first(std::min<std::size_t>(rows.size(), std::max(64U, config_.batch_size)));
}

}  // namespace gradmill::ml
