#include "pipeline/vision/cnn_recipe.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/formats/strict_json.h"
#include "base/formats/text.h"

namespace gradmill::pipeline {
namespace {

ml::CnnConfig fine_tuning_config(const formats::ModelFile& model) try {
  const nlohmann::json description =
      formats::parse_strict_json(model.metadata_value("backbone"), "the backbone");
  const nlohmann::json& preprocessing = description.at("preprocessing");
  const std::string architecture = description.value("architecture", "");
  const std::string& source = model.backbone.value().info.source;
  if (ml::find_architecture(architecture) == nullptr || !model.members.empty()) {
    throw invalid_option("backbone",
                         (model.members.empty() ? source : "a trained model") +
                             " cannot be fine-tuned; use resnet18, resnet50, mobilenet or "
                             "efficientnet");
  }
  if (model.backbone->weights.empty()) {
    throw invalid_option(
        "backbone",
        source +
            " was imported without the weights for fine-tuning; import it again under a new name, "
            "or use resnet18, resnet50, mobilenet or efficientnet");
  }
  return {.architecture = architecture,
          .source = source.empty() ? architecture : source,
          .image_size = preprocessing.at("crop").at(0).get<std::uint32_t>(),
          .mean = preprocessing.at("mean").get<std::vector<double>>(),
          .deviation = preprocessing.at("deviation").get<std::vector<double>>(),
          .augmentation = "crop-flip",
          .learning_rate = 1e-3};
} catch (const nlohmann::json::exception&) {
  throw invalid_input("the preprocessing of the backbone is malformed");
}

}  // namespace

ml::CnnConfig cnn_config(const TrainingOptions& options, const formats::ModelFile* backbone) {
  ml::CnnConfig config = backbone != nullptr
                             ? fine_tuning_config(*backbone)
                             : ml::CnnConfig{.batch_size = 64, .learning_rate = 3e-3};
  const auto take = [&](const char* option, auto& setting, const auto& value) {
    if (options.values.contains(option)) {
      setting = value;
    }
  };
  take("image_size", config.image_size, options.image_size);
  take("augmentation", config.augmentation, options.augmentation);
  take("epochs", config.epochs, options.rule.epochs);
  take("batch_size", config.batch_size, options.rule.batch_size);
  take("learning_rate", config.learning_rate, options.rule.learning_rate);
  take("weight_decay", config.weight_decay, options.rule.weight_decay);
  take("label_smoothing", config.label_smoothing, options.rule.label_smoothing);
  take("seed", config.seed, options.rule.seed);
  take("metric", config.metric, options.metric);
  config.check();
  return config;
}

std::size_t image_shard_count(const TrainingOptions& options,
                              std::size_t rows,
                              std::uint64_t bytes) {
  constexpr std::uint64_t kImageShardBytesMax = std::uint64_t{2} << 30U;
  constexpr std::size_t kImagesPerShard = 1000;
  const std::size_t least = 1 + bytes / kImageShardBytesMax;
  const std::size_t most = rows / 2;
  if (options.shards > 0 && (options.shards < least || options.shards > most)) {
    throw invalid_option(
        "shards", fmt::format("these {} training images allow {} to {} shards", rows, least, most));
  }
  if (options.shards > 0) {
    return options.shards;
  }
  if (least > 1 && options.strategy == Strategy::kEnsemble) {
    throw invalid_option("strategy",
                         "one fit can hold at most 2 GiB of decoded images",
                         {"strategy", "rounds", "use {}, or a smaller image size"});
  }
  if (least == 1 && options.strategy != Strategy::kRounds) {
    return 1;
  }
  // With more shards, each takes too few steps for the average to keep up with a single fit.
  const auto wanted = std::clamp<std::size_t>(std::bit_floor(rows / kImagesPerShard), 2, 8);
  return std::clamp(wanted, std::min(least, most), most);
}

void choose_cnn_schedule(ml::CnnConfig& config,
                         const TrainingOptions& options,
                         std::size_t rows,
                         std::size_t shards) {
  if (!options.values.contains("epochs")) {
    // Few images need more epochs to reach a useful number of steps.
    const std::size_t epochs = config.is_pretrained()
                                   ? std::clamp<std::size_t>(10'000 / rows, 5, 10)
                                   : std::clamp<std::size_t>(100'000 / rows, 5, 40);
    config.epochs = static_cast<std::uint32_t>(options.effort == Effort::kFast ? epochs / 2
                                               : options.is_thorough()         ? 3 * epochs
                                                                               : epochs);
  }
  if (!options.values.contains("learning_rate")) {
    // Averaging acts like a larger batch; this is Adam's rule for that (Malladi et al. 2022).
    const double scaled = config.learning_rate * std::sqrt(static_cast<double>(shards));
    config.learning_rate = std::round(scaled * 1e4) / 1e4;
  }
}

Error class_too_small(const std::string& label) {
  return invalid_input("the class " + formats::in_quotes(label) +
                       " has only one distinct, readable image, but needs one for training and one "
                       "for validation; add images, or remove the class");
}

}  // namespace gradmill::pipeline
