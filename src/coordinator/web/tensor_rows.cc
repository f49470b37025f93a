#include "coordinator/web/tensor_rows.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <map>
#include <utility>

#include "base/error.h"
#include "base/number_text.h"
#include "coordinator/web/json_rows.h"
#include "formats/text.h"
#include "table/cell_text.h"

namespace gradmill::coordinator::web {
namespace {

using nlohmann::json;

std::string_view take_bytes(std::string_view& bytes, std::size_t count) {
  if (count > bytes.size()) {
    throw invalid_input("the binary data end too early");
  }
  return std::exchange(bytes, bytes.substr(count)).substr(0, count);
}

/// Takes an element off the front of a binary tensor; what is not finite is a gap.
template <class Number>
json take_number(std::string_view& bytes) {
  Number number{};
  std::memcpy(&number, take_bytes(bytes, sizeof number).data(), sizeof number);
  return std::isfinite(static_cast<double>(number)) ? json(number) : json();
}

/// As the decimal that its sender wrote: 0.1F widened is not 0.1, and would be a category that
/// nobody knows.
json take_float(std::string_view& bytes) {
  json wide = take_number<float>(bytes);
  if (wide.is_null() || wide == std::floor(wide.get<double>())) {
    return wide;
  }
  return table::number_in(number_text(wide.get<float>()), '.').value();
}

json take_truth(std::string_view& bytes) { return take_number<std::uint8_t>(bytes) != 0; }

json take_text(std::string_view& bytes) {
  return take_bytes(bytes, take_number<std::uint32_t>(bytes).get<std::size_t>());
}

using ElementReader = json (*)(std::string_view&);

ElementReader reader_of(std::string_view datatype) {
  static constexpr std::array<std::pair<std::string_view, ElementReader>, 12> kReaders = {
      {{"FP32", take_float},
       {"FP64", take_number<double>},
       {"BYTES", take_text},
       {"BOOL", take_truth},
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
      "'datatype' is none of FP32, FP64, BOOL, INT8 to INT64, UINT8 to UINT64, and BYTES");
}

bool is_shape(const json::array_t& shape, std::initializer_list<std::size_t> sizes) {
  return std::equal(shape.begin(), shape.end(), sizes.begin(), sizes.end());
}

/// Gives the input its data if they are in `binary`, and checks that it has so many columns.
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
    throw invalid_input("has " + std::to_string(elements.size()) + " values and the shape " +
                        formats::in_quotes(json(std::move(input.shape)).dump()) +
                        "; the model takes [rows, " + std::to_string(columns) + "]");
  }
}

}  // namespace

table::CellRows rows_in_tensors(std::vector<InputTensor> inputs,
                                std::string_view binary,
                                const table::Encoder& encoder,
                                std::span<const exchange::GraphInput> wanted) {
  const std::size_t width = wanted.front().columns;
  std::map<std::string_view, const json::array_t*> given;
  for (InputTensor& input : inputs) {
    try {
      complete_input(input, width, binary);
      if (!given.emplace(input.name, &input.data).second) {
        throw invalid_input("is given twice");
      }
    } catch (const Error& error) {
      throw invalid_input("input " + formats::in_quotes(input.name) + ": " + error.what());
    }
  }
  std::vector<const json::array_t*> tensors;
  for (const exchange::GraphInput& input : wanted) {
    const auto found = given.find(input.name);
    if (found == given.end()) {
      throw invalid_input("the input " + formats::in_quotes(input.name) + " is missing");
    }
    tensors.push_back(found->second);
    if (tensors.back()->size() != tensors.front()->size()) {
      throw invalid_input("the input " + formats::in_quotes(input.name) +
                          " has not as many rows as " + formats::in_quotes(wanted.front().name));
    }
  }
  table::CellRows all;
  all.cells.reserve(tensors.front()->size() / width * encoder.columns().size());
  for (std::size_t first = 0; first < tensors.front()->size(); first += width) {
    for (std::size_t k = 0; k < encoder.columns().size(); ++k) {
      all.cells.push_back(
          cell_in((*tensors[k / width])[first + k % width], encoder.columns()[k], all.texts));
    }
  }
  return all;
}

std::vector<std::uint32_t> replace_odd_rows(table::CellRows& rows, const table::Encoder& encoder) {
  const std::size_t width = encoder.columns().size();
  std::vector<std::uint32_t> odd;
  for (std::uint32_t row = 0; row < rows.cells.size() / width; ++row) {
    try {
      static_cast<void>(encoder.encode(rows, row, 1));
    } catch (const Error&) {
      odd.push_back(row);
      for (std::size_t k = 0; k < width; ++k) {
        const table::EncodedColumn& column = encoder.columns()[k];
        rows.cells[row * width + k] = cell_in(sound_value(column), column, rows.texts);
      }
    }
  }
  return odd;
}

}  // namespace gradmill::coordinator::web
