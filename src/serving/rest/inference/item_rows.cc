#include "serving/rest/inference/item_rows.h"

#include <sodium.h>

#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"

namespace gradmill::rest {

std::string item_in(nlohmann::json value, const std::string& column, bool is_base64) {
  if (value.is_null()) {
    return {};
  }
  if (!value.is_string()) {
    throw invalid_input("column " + formats::in_quotes(column) + " must be a string or null");
  }
  auto& text = value.get_ref<std::string&>();
  if (!is_base64) {
    return std::move(text);
  }
  std::string bytes(text.size(), '\0');
  std::size_t size = 0;
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()),
                        bytes.size(),
                        text.data(),
                        text.size(),
                        "\r\n",
                        &size,
                        nullptr,
                        sodium_base64_VARIANT_ORIGINAL) != 0) {
    throw invalid_input("column " + formats::in_quotes(column) +
                        " must be an image file in base64");
  }
  bytes.resize(size);
  return bytes;
}

std::vector<std::string> take_items(nlohmann::json& rows,
                                    const ItemColumns& columns,
                                    std::size_t other_columns,
                                    std::map<std::size_t, std::string>& errors) {
  std::vector<std::string> items;
  if (columns.names.empty() || !rows.is_array()) {
    return items;
  }
  for (std::size_t n = 0; n < rows.size(); ++n) {
    try {
      nlohmann::json& row = rows[n];
      const bool is_array = row.is_array() && row.size() == other_columns + columns.names.size();
      for (const std::string& name : columns.names) {
        const auto cell =
            is_array ? row.begin() + static_cast<std::ptrdiff_t>(other_columns) : row.find(name);
        if (cell == row.end()) {
          throw invalid_input(fmt::format("row {} has no column {}, which the model requires",
                                          n + 1,
                                          formats::in_quotes(name)));
        }
        items.push_back(item_in(std::move(*cell), name, columns.holds_images));
        row.erase(cell);
      }
    } catch (const Error& error) {
      errors[n] = error.what();
      items.resize(n * columns.names.size());
      items.resize((n + 1) * columns.names.size());
    }
  }
  return items;
}

}  // namespace gradmill::rest
