// The hyperparameters of a convolutional network that is fine-tuned or trained from scratch.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"

namespace gradmill::ml {

/// The random changes of a training image: a resized crop, and a horizontal flip.
inline constexpr std::array<std::string_view, 3> kAugmentationNames = {"none", "crop", "crop-flip"};

inline constexpr std::uint32_t kImageSizeMin = 8;
inline constexpr std::uint32_t kImageSizeMax = 512;
/// With these limits, a batch and the optimiser's state each fit in a message to a worker.
inline constexpr std::uint32_t kImageClassesMax = 2000;
inline constexpr std::uint32_t kImageBatchRowsMax = 16'384;
inline constexpr std::uint32_t kImageBatchBytesMax = 256U << 20U;

/// Returns the size of a square RGB image, whose bytes are [side, side, 3].
[[nodiscard]] constexpr std::uint32_t image_bytes(std::uint32_t side) { return 3 * side * side; }

/// A network without its head. python/gradmill/_training/architectures.py builds it.
struct Architecture {
  std::string_view name;
  std::uint32_t features = 0;
  std::uint64_t values_max = 0;  ///< Bounds its parameters and batch-normalisation statistics.
  double flop_per_pixel = 0;     ///< Of a forward and a backward pass, roughly.
};

/// Returns null unless `name` is "cnn" or timm's name of a network that can be fine-tuned.
[[nodiscard]] const Architecture* find_architecture(std::string_view name);

struct CnnConfig {
  std::string architecture = "cnn";
  std::string source{};  ///< Of the pretrained weights; empty for training from scratch.
  std::uint32_t image_size = 32;
  std::uint32_t classes = 2;
  // These normalise each channel, after it has been scaled to [0, 1].
  std::vector<double> mean = {0.5, 0.5, 0.5};
  std::vector<double> deviation = {0.25, 0.25, 0.25};
  std::string augmentation = "none";
  std::uint32_t epochs = 1;
  std::uint32_t batch_size = 32;
  double learning_rate = 1e-3;  ///< AdamW's peak, between a linear warm-up and a cosine decay.
  double weight_decay = 0.05;
  double label_smoothing = 0;
  std::uint64_t seed = 1;
  std::string metric{};  ///< Chooses the epoch that is kept; by default the error.
  std::uint32_t positive_class = 1;

  /// Throws Error(kInvalidInput) if a value is out of range. The other methods require valid ones.
  void check() const;
  [[nodiscard]] bool is_pretrained() const { return !source.empty(); }
  [[nodiscard]] std::uint32_t features() const { return find_architecture(architecture)->features; }
  [[nodiscard]] std::uint64_t head_size() const { return (features() + 1ULL) * classes; }
  /// Bounds the size of the weights, as safetensors or as ONNX.
  [[nodiscard]] std::uint64_t weight_bytes_max() const;
  [[nodiscard]] double flop_per_image() const;
};

void visit_fields(MaybeConst<CnnConfig> auto& config, const auto& field) {
  field("architecture", config.architecture);
  field("source", config.source);
  field("image_size", config.image_size);
  field("classes", config.classes);
  field("mean", config.mean);
  field("deviation", config.deviation);
  field("augmentation", config.augmentation);
  field("epochs", config.epochs);
  field("batch_size", config.batch_size);
  field("learning_rate", config.learning_rate);
  field("weight_decay", config.weight_decay);
  field("label_smoothing", config.label_smoothing);
  field("seed", config.seed);
  field("metric", config.metric);
  field("positive_class", config.positive_class);
}

}  // namespace gradmill::ml
