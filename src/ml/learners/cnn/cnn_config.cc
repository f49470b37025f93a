#include "ml/learners/cnn/cnn_config.h"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/error.h"
#include "ml/ensemble/fit_progress.h"
#include "ml/metrics/metric.h"

namespace gradmill::ml {
namespace {

constexpr std::array<Architecture, 5> kArchitectures = {{
    {"cnn", 128, 1'400'000, 4e4},
    {"resnet18", 512, 11'200'000, 2.2e5},
    {"resnet50", 2048, 23'600'000, 4.9e5},
    {"mobilenetv2_100", 1280, 2'300'000, 3.6e4},
    {"efficientnet_b0", 1280, 4'100'000, 4.7e4},
}};

void require_option_range(const char* option,
                          std::uint64_t value,
                          std::uint64_t least,
                          std::uint64_t most) {
  if (value < least || value > most) {
    throw invalid_option(option,
                         fmt::format("must be from {} to {} for this network", least, most));
  }
}

}  // namespace

const Architecture* find_architecture(std::string_view name) {
  const auto* const found = std::ranges::find(kArchitectures, name, &Architecture::name);
  return found == kArchitectures.end() ? nullptr : found;
}

void CnnConfig::check() const {
  constexpr std::uint32_t kBackboneStride = 32;
  require_input(find_architecture(architecture) != nullptr, "the architecture cannot be trained");
  require_input(classes >= 2 && classes <= kImageClassesMax,
                fmt::format("fine-tuning and CNNs support 2 to {} classes, but there are {}",
                            kImageClassesMax,
                            classes));
  require_option_range(
      "image_size", image_size, is_pretrained() ? kBackboneStride : kImageSizeMin, kImageSizeMax);
  require_option_range("epochs", epochs, 1, kCurvePointsMax);
  const std::uint32_t rows_max =
      std::min(kImageBatchRowsMax, kImageBatchBytesMax / image_bytes(image_size));
  if (batch_size > rows_max) {
    throw invalid_option(
        "batch_size",
        fmt::format("{0} images of {1} x {1} pixels exceed the memory for a batch; use at most {2}",
                    batch_size,
                    image_size,
                    rows_max));
  }
  require_option_range("batch_size", batch_size, 2, rows_max);
  const auto is_finite = [](double value) { return std::isfinite(value); };
  const auto is_positive = [](double value) { return value > 0 && std::isfinite(value); };
  require_input(mean.size() == 3 && deviation.size() == 3 && std::ranges::all_of(mean, is_finite) &&
                    std::ranges::all_of(deviation, is_positive) && is_positive(learning_rate) &&
                    weight_decay >= 0 && is_finite(weight_decay) && label_smoothing >= 0 &&
                    label_smoothing < 1 && positive_class < 2 &&
                    std::ranges::count(kAugmentationNames, augmentation) == 1,
                "a hyperparameter of the network is out of range");
  static_cast<void>(metric_by_name(metric, Objective::kCrossEntropy));
}

std::uint64_t CnnConfig::weight_bytes_max() const {
  constexpr std::uint64_t kStructureBytesMax = 512U << 10U;
  return (find_architecture(architecture)->values_max + head_size()) * sizeof(float) +
         kStructureBytesMax;
}

double CnnConfig::flop_per_image() const {
  return find_architecture(architecture)->flop_per_pixel * image_size * image_size;
}

}  // namespace gradmill::ml
