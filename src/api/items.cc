#include "gradmill/items.h"

#include <filesystem>
#include <utility>

#include <fmt/core.h>

#include "api/api_access.h"
#include "base/error.h"
#include "table/unicode.h"

namespace gradmill {

std::vector<InputItem> list_image_folders(const std::string& directory,
                                          std::vector<Diagnostic>* warnings) {
  Diagnostics ignored;
  std::vector<InputItem> images;
  for (pipeline::Item& image :
       pipeline::list_images({directory}, warnings == nullptr ? ignored : *warnings)) {
    images.push_back({.path = std::move(image.name), .label = std::move(image.label)});
  }
  if (images.empty()) {
    throw invalid_input(directory + " contains no images");
  }
  return images;
}

pipeline::ItemSet pipeline::borrow_items(std::span<const InputItem> items) {
  ItemSet borrowed;
  borrowed.reserve(items.size());
  for (const InputItem& item : items) {
    if (item.path.empty()) {
      borrowed.push_back({.name = fmt::format("item {}", borrowed.size()),
                          .read = [&item] { return item.content; }});
    } else if (std::error_code error; std::filesystem::is_regular_file(item.path, error)) {
      Diagnostics none;  // Only directories cause warnings.
      borrowed.push_back(list_images({item.path}, none).at(0));
    } else {
      throw invalid_input(item.path + " is not a file");
    }
    borrowed.back().label = table::normalized_text(item.label);
  }
  return borrowed;
}

ModelInput pipeline::input_of(const std::optional<BackboneInfo>& backbone) {
  if (!backbone || backbone->input == InputKind::kTextTable) {
    return ModelInput::kTable;
  }
  return backbone->input == InputKind::kImage ? ModelInput::kImage : ModelInput::kText;
}

}  // namespace gradmill
