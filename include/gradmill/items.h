// Images and texts, the inputs of models with a pretrained network.
#pragma once

#include <string>
#include <vector>

#include "gradmill/diagnostic.h"

namespace gradmill {

/// What a model predicts from. A kText model that was trained on a table also accepts that table.
enum class ModelInput { kTable, kImage, kText };

/// An image (JPEG, PNG, WebP, AVIF, HEIC, GIF, BMP or TIFF) or a UTF-8 text, of up to 64 MiB.
struct InputItem {
  std::string content{};  ///< The bytes of the image file, or the text.
  std::string path{};     ///< If set, the content is read from this file when it is needed.
  std::string label{};    ///< The class; only training uses it.
};

/// Lists the images below a directory, sorted by path. An image's label is the name of its
/// top-level folder. File names must be UTF-8. Throws Error(kInvalidInput) if there are no images.
/// If `warnings` is not null, it receives a summary of the other files.
[[nodiscard]] std::vector<InputItem> list_image_folders(
    const std::string& directory, std::vector<Diagnostic>* warnings = nullptr);

}  // namespace gradmill
