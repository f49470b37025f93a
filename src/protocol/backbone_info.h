// Describes the pretrained network in a model.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gradmill {

/// What a model with a pretrained network takes. kTextTable is a table with text columns.
enum class InputKind { kImage, kText, kTextTable };

/// How images reach a network: with the model's own preprocessing, or resized without a crop.
enum class ImageFit { kAsModel, kWhole };

struct BackboneInfo {
  InputKind input = InputKind::kImage;
  std::string source{};         ///< Such as hf:microsoft/resnet-50.
  std::string revision{};       ///< The commit at the source; empty if unknown.
  std::uint32_t embedding = 0;  ///< The width of its embeddings; 0 if it has none.

  friend bool operator==(const BackboneInfo&, const BackboneInfo&) = default;
};

/// How to enable a machine to run pretrained models. Error messages put it after "run".
inline constexpr std::string_view kInstallPretrained =
    "scripts/install --extras pretrained in the gradmill repository, "
    "or pip install 'WHEEL_FILE[pretrained]'";
/// How to enable a machine to train image networks. It is used like kInstallPretrained.
inline constexpr std::string_view kInstallFinetune =
    "scripts/install --extras finetune in the gradmill repository, "
    "or pip install 'WHEEL_FILE[finetune]'";

}  // namespace gradmill
