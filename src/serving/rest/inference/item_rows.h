// Images and texts in prediction requests.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

namespace gradmill::rest {

/// The input columns that a backbone reads. They follow the encoder's columns.
struct ItemColumns {
  std::vector<std::string> names{};
  bool holds_images = false;  ///< JSON carries images in base64.
};

/// Returns the content of an item in `column`; null is an empty item. Throws Error(kInvalidInput).
[[nodiscard]] std::string item_in(nlohmann::json value, const std::string& column, bool is_base64);

/// Moves the items out of JSON rows, and returns them as [rows, item columns]. A row that is an
/// array keeps its first `other_columns` cells. A row that lacks an item or has an invalid one gets
/// empty items, and an entry in `errors`.
[[nodiscard]] std::vector<std::string> take_items(nlohmann::json& rows,
                                                  const ItemColumns& columns,
                                                  std::size_t other_columns,
                                                  std::map<std::size_t, std::string>& errors);

}  // namespace gradmill::rest
