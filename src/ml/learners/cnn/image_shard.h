// The work of a convolutional network on one shard, in steps that are short enough to yield
// between.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "ml/ensemble/fit_record.h"
#include "ml/learners/cnn/cnn_config.h"
#include "ml/learners/cnn/network_trainer.h"
#include "ml/shard.h"

namespace gradmill::ml {

/// The head on frozen features is fitted to at most this many images.
inline constexpr std::uint32_t kProbeRowsMax = 10'000;

/// Returns the most held-out images that are scored, because a fit keeps all their logits.
[[nodiscard]] constexpr std::uint64_t scored_images_max(std::uint32_t classes) {
  return std::min(20'000U, (1U << 23U) / classes);
}
/// Bounds the encoded size of their HeldOut.
[[nodiscard]] constexpr std::uint64_t held_out_bytes_max(std::uint32_t classes) {
  return scored_images_max(classes) * (classes + 2) * sizeof(double);
}

/// Returns the steps of an epoch. Batches have nearly equal sizes, and at least two images.
[[nodiscard]] std::uint32_t steps_per_epoch(std::uint64_t rows, std::uint32_t batch_size);

/// A shard whose rows are images; those of block 0 are held out. Not thread-safe.
class ImageShard {
 public:
  /// The first three arguments must outlive this object. `shards` is the job's count. Throws
  /// Error(kInvalidInput) unless the shard has bytes, blocks and two training images.
  ImageShard(const CnnConfig& config,
             const BorrowedShard& images,
             NetworkTrainer& trainer,
             std::uint32_t shards);

  [[nodiscard]] std::uint32_t steps() const {
    return steps_per_epoch(training_.size(), config_.batch_size);
  }

  /// Appends the features of the next training images. Returns false if none are left.
  bool extract_features(Examples& features);
  /// Turns a pretrained body into the model from which fine-tuning starts.
  void start_fine_tuning(const Examples& features);
  /// Appends the logits of the next held-out images. Returns false if none are left.
  bool predict_held_out(HeldOut& held_out);
  /// Takes a step of an epoch, both zero-based, with `rate_factor` times its learning rate.
  [[nodiscard]] TrainingTotals train(std::uint32_t epoch, std::uint32_t step, double rate_factor);

 private:
  [[nodiscard]] Examples gather(std::span<const std::uint32_t> rows) const;
  [[nodiscard]] std::span<const std::uint32_t> batch_after(std::span<const std::uint32_t> rows,
                                                           std::size_t done) const;

  const CnnConfig& config_;
  const BorrowedShard& images_;
  NetworkTrainer& trainer_;
  std::vector<std::uint32_t> training_;
  std::vector<std::uint32_t> probed_;
  std::vector<std::uint32_t> held_out_;
  std::vector<std::uint32_t> order_;  // Of the training images in order_epoch_.
  std::uint32_t order_epoch_ = UINT32_MAX;
};

}  // namespace gradmill::ml
