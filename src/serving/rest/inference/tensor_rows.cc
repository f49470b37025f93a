#include "serving/rest/inference/tensor_rows.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <map>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/number_text.h"
#include "serving/rest/inference/json_rows.h"
#include "table/cell_text.h"

namespace gradmill::rest {
namespace {

using nlohmann::json;

std::string_view take_bytes(std::string_view& bytes, std::size_t count) {
  if (count > bytes.size()) {
    throw invalid_input("the binary data is truncated");
  }
  return std::exchange(bytes, bytes.substr(count)).substr(0, count);
}

/// Consumes one element of a binary tensor. A non-finite number is a missing value.
template <class Number>
json take_number(std::string_view& bytes) {
  Number number{};
  std::memcpy(&number, take_bytes(bytes, sizeof number).data(), sizeof number);
  return std::isfinite(static_cast<double>(number)) ? json(number) : json();
}

/// Widens a float through its shortest decimal form, so that 0.1F matches the category 0.1.
json take_float(std::string_view& bytes) {
  json wide = take_number<float>(bytes);
  if (wide.is_null() || wide == std::floor(wide.get<double>())) {
    return wide;
  }
  return table::parse_formatted_number(number_text(wide.get<float>()), '.').value();
}

json take_boolean(std::string_view& bytes) { return take_number<std::uint8_t>(bytes) != 0; }

json take_text(std::string_view& bytes) {
  return take_bytes(bytes, take_number<std::uint32_t>(bytes).get<std::size_t>());
}

using ElementReader = json (*)(std::string_view&);

ElementReader reader_of(std::string_view datatype) {
  static constexpr std::array<std::pair<std::string_view, ElementReader>, 12> kReaders = {
      {{"FP32", take_float},
       {"FP64", take_number<double>},
       {"BYTES", take_text},
       {"BOOL", take_boolean},
       {"INT8", take_number<std::int8_t>},
       {"INT16", take_number<std::int16_t>},
       {"INT32", take_number<std::int32_t>},
       {"INT64", take_number<std::int64_t>},
       {"UINT8", take_number<std::uint8_t>},
       {"UINT16", take_number<std::uint16_t>},
       {"UINT32", take_number<std::uint32_t>},
       {"UINT64", take_number<std::uint64_t>}}};
  for (const auto& [name, reader] : kReaders) {
    if (name == datatype) {
      return reader;
    }
  }
  throw invalid_input(
      "'datatype' must be FP32, FP64, BOOL, INT8 to INT64, UINT8 to UINT64, or BYTES");
}

bool is_shape(const json::array_t& shape, std::initializer_list<std::size_t> sizes) {
  return std::equal(shape.begin(), shape.end(), sizes.begin(), sizes.end());
}

/// Decodes the input's binary data, if any, and checks its shape.
void complete_input(InputTensor& input, std::size_t columns, std::string_view& binary) {
  const ElementReader reader = reader_of(input.datatype);
  json::array_t& elements = input.data;
  if (input.binary_bytes) {
    elements.clear();
    for (std::string_view bytes = take_bytes(binary, *input.binary_bytes); !bytes.empty();) {
      elements.push_back(reader(bytes));
    }
  }
  const std::size_t rows = elements.size() / columns;
  const bool is_vector = columns == 1 && is_shape(input.shape, {rows});
  if (rows == 0 || elements.size() % columns != 0 ||
      (!is_vector && !is_shape(input.shape, {rows, columns}))) {
    throw invalid_input(fmt::format("has {} values and the shape {}; the model expects [rows, {}]",
                                    elements.size(),
                                    formats::in_quotes(json(std::move(input.shape)).dump()),
                                    columns));
  }
}

}  // namespace

TensorRows::TensorRows(std::vector<InputTensor> inputs,
                       std::string_view binary,
                       const table::Encoder& encoder,
                       std::span<const exchange::GraphInput> wanted,
                       const ItemColumns& item_columns)
    : encoder_(encoder), width_(wanted.empty() ? 1 : wanted.front().columns) {
  const std::vector<std::string>& item_names = item_columns.names;
  std::map<std::string_view, InputTensor*> given;
  for (InputTensor& input : inputs) {
    try {
      const bool is_item = std::ranges::contains(item_names, input.name);
      complete_input(input, is_item ? 1 : width_, binary);
      if (!given.emplace(input.name, &input).second) {
        throw invalid_input("is given twice");
      }
    } catch (const Error& error) {
      throw invalid_input("input " + formats::in_quotes(input.name) + ": " + error.what());
    }
  }
  const std::string& first_name = wanted.empty() ? item_names.at(0) : wanted.front().name;
  const auto require = [&](const std::string& name, std::size_t columns) -> InputTensor& {
    const auto found = given.find(name);
    if (found == given.end()) {
      throw invalid_input("the input " + formats::in_quotes(name) + " is missing");
    }
    const std::size_t count = found->second->data.size() / columns;
    if (rows_ > 0 && count != rows_) {
      throw invalid_input("the input " + formats::in_quotes(name) +
                          " does not have the same number of rows as " +
                          formats::in_quotes(first_name));
    }
    rows_ = count;
    return *found->second;
  };
  for (const exchange::GraphInput& input : wanted) {
    tensors_.push_back(std::move(require(input.name, width_).data));
  }
  for (std::size_t k = 0; k < item_names.size(); ++k) {
    InputTensor& input = require(item_names[k], 1);
    const bool is_base64 = item_columns.holds_images && !input.binary_bytes;
    items_.resize(rows_ * item_names.size());
    for (std::size_t row = 0; row < rows_; ++row) {
      items_[row * item_names.size() + k] =
          item_in(std::move(input.data[row]), input.name, is_base64);
    }
  }
}

void TensorRows::add_row(std::size_t row, table::CellRows& to) const {
  for (std::size_t k = 0; k < encoder_.columns().size(); ++k) {
    to.cells.push_back(cell_in(tensors_[k / width_][row * width_ + k % width_],
                               encoder_.columns()[k],
                               encoder_.header(),
                               to.texts));
  }
}

DecodedRows TensorRows::cells(const model::Signature& signature,
                              std::span<const std::string> items) const {
  return decode_rows(rows_, signature, items, std::bind_front(&TensorRows::add_row, this));
}

}  // namespace gradmill::rest
