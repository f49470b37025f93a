#include "serving/rest/inference/json_rows.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "model/bad_rows.h"
#include "table/cell_text.h"
#include "table/column_names.h"
#include "table/date_text.h"
#include "table/encode/input_cells.h"
#include "table/unicode.h"

namespace gradmill::rest {
namespace {

using nlohmann::json;

/// Rejects numeric dates, because 20240517 would be read as a Unix timestamp.
void check_date(table::Cell cell, const table::EncodedColumn& column) {
  const auto* const number = std::get_if<table::NumericInput>(&column.input);
  if (cell.is_number() && number != nullptr && !number->date_format.empty()) {
    throw invalid_input("column " + formats::in_quotes(column.name) +
                        " contains a number, but the model expects dates in the format " +
                        number->date_format);
  }
}

/// Returns the value that the record `row` has under another spelling of each of the model's names.
[[gnu::noinline]] std::map<std::string, const json*> respelled_values(const json& row,
                                                                      const table::Header& header) {
  std::vector<std::string> keys;
  for (const auto& member : row.get_ref<const json::object_t&>()) {
    keys.push_back(member.first);
  }
  std::map<std::string, const json*> values;
  for (auto value = row.begin(); std::string& name : table::match_names(keys, header.names)) {
    values.emplace(std::move(name), &*value++);
  }
  return values;
}

// Flattened, because g++ would otherwise make several calls for each cell.
[[gnu::flatten]] void add_cells(const json& row,
                                std::size_t place,
                                const table::Encoder& encoder,
                                table::CellRows& to) {
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  if (!row.is_object() && (!row.is_array() || row.size() != columns.size())) {
    throw invalid_input(fmt::format(
        "row {} has {} columns; the model expects {}", place + 1, row.size(), columns.size()));
  }
  std::map<std::string, const json*> respelled;
  for (std::size_t k = 0; k < columns.size(); ++k) {
    const auto found = row.is_object() ? row.find(columns[k].name) : row.end();
    const json* value = !row.is_object() ? &row[k] : found != row.end() ? &*found : nullptr;
    if (value == nullptr) [[unlikely]] {
      if (respelled.empty()) {
        respelled = respelled_values(row, encoder.header());
      }
      if (value = respelled[columns[k].name]; value == nullptr) {
        throw invalid_input(fmt::format(
            "row {} has no column {}, which the model requires; use null for a missing value",
            place + 1,
            formats::in_quotes(columns[k].name)));
      }
    }
    to.cells.push_back(cell_in(*value, columns[k], encoder.header(), to.texts));
    check_date(to.cells.back(), columns[k]);
  }
}

/// Returns a JSON scalar as a CSV field. Booleans become 1 and 0, which also match True and False.
std::string field_of_json(const json& value, const table::EncodedColumn& column) {
  if (!value.is_primitive()) {
    throw invalid_input(
        "column " + formats::in_quotes(column.name) +
        " contains an array or an object; a cell must be a number, a string or null");
  }
  if (value.is_number()) {
    return value.is_number_float() ? table::Notation().format(value.get<double>()) : value.dump();
  }
  return value.is_string()   ? value.get<std::string>()
         : value.is_null()   ? ""
         : value.get<bool>() ? "1"
                             : "0";
}

/// Converts a value like a CSV field. Inlining this would slow down the fast paths of cell_in().
[[gnu::noinline]] table::Cell interpreted_cell(const json& value,
                                               const table::EncodedColumn& column,
                                               const table::Header& header,
                                               table::TextPool& texts) {
  const std::string field = field_of_json(value, column);
  if (const auto* const category = std::get_if<table::CategoricalInput>(&column.input);
      category != nullptr && value.is_number_float() && field.contains('.') &&
      std::ranges::binary_search(category->values, field) && !category->by_number.find(field)) {
    throw invalid_input("column " + formats::in_quotes(column.name) +
                        " has several categories that equal " + field +
                        "; send the value as a JSON string");
  }
  const table::Cell cell =
      table::read_record_field(field, value.is_number(), column, header, texts);
  // Tensors pass dates as Unix timestamps.
  const auto* const number = std::get_if<table::NumericInput>(&column.input);
  const bool is_timestamp = number != nullptr && !number->date_format.empty() &&
                            value.is_number() && cell.is_text() &&
                            !table::parse_date_as(texts[cell.text()], number->date_format);
  return is_timestamp ? table::Cell::of_number(value.get<double>()) : cell;
}

}  // namespace

table::Cell cell_in(const json& value,
                    const table::EncodedColumn& column,
                    const table::Header& header,
                    table::TextPool& texts) {
  const auto* const number = std::get_if<table::NumericInput>(&column.input);
  const bool is_numeric = number != nullptr && number->date_format.empty();
  // The usual values need no interpretation, which would dominate the latency of a request.
  if (!header.format.na_values && is_numeric && value.is_number() &&
      (header.units.empty() || !table::is_bare_percentage(value.get<double>(), column, header))) {
    return table::Cell::of_number(value.get<double>());
  }
  if (!header.format.na_values && !is_numeric && value.is_string() &&
      (number == nullptr || !number->allows_invalid_text) &&
      (header.is_normalized || table::is_ascii(value.get_ref<const std::string&>()))) {
    if (const table::Cell cell = table::parse_cell(value.get_ref<const std::string&>(), texts);
        cell.is_text()) {
      return cell;
    }
  }
  return interpreted_cell(value, column, header, texts);
}

DecodedRows decode_rows(std::size_t count,
                        const model::Signature& signature,
                        std::span<const std::string> texts,
                        const std::function<void(std::size_t, table::CellRows&)>& add_row) {
  // A row may turn out to lack its cells, so that a small body could otherwise fill much memory.
  constexpr std::size_t kReservedCellsMax = 65536;
  constexpr std::size_t kPlaceholdersMax = std::size_t{1} << 21U;
  constexpr std::size_t kCellsPerMessage = 16;
  const std::vector<table::EncodedColumn>& columns = signature.encoder.columns();
  const std::size_t texts_per_row = signature.text_columns.size();
  DecodedRows decoded;
  table::CellRows& all = decoded.cells;
  all.cells.reserve(std::min(count * columns.size(), kReservedCellsMax));
  for (std::uint32_t row = 0; row < count; ++row) {
    const std::size_t start = all.cells.size();
    std::string problem;
    try {
      add_row(row, all);
      problem = model::record_error(signature,
                                    std::span(all.cells).subspan(start),
                                    all.texts,
                                    texts.subspan(row * texts_per_row, texts_per_row));
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kInvalidInput) {
        throw;
      }
      problem = error.what();
    }
    if (problem.empty()) {
      continue;
    }
    decoded.bad_rows.push_back({row, std::move(problem)});
    decoded.incomplete.push_back(row);
    if (decoded.bad_rows.size() * (columns.size() + kCellsPerMessage) > kPlaceholdersMax) {
      throw invalid_input("the request has too many unusable rows; the first error is: " +
                          decoded.bad_rows.front().message);
    }
    all.cells.resize(start);
    for (const table::EncodedColumn& column : columns) {
      all.cells.push_back(model::placeholder_cell(column, all.texts));
    }
  }
  return decoded;
}

DecodedRows rows_in(const json& rows,
                    const model::Signature& signature,
                    std::span<const std::string> texts,
                    const std::map<std::size_t, std::string>& errors) {
  if (!rows.is_array() || std::all_of(rows.begin(), rows.end(), std::mem_fn(&json::is_primitive))) {
    throw invalid_input("the rows must be a non-empty array of objects or arrays");
  }
  return decode_rows(rows.size(), signature, texts, [&](std::size_t row, table::CellRows& to) {
    if (const auto error = errors.find(row); error != errors.end()) {
      throw invalid_input(error->second);
    }
    add_cells(rows[row], row, signature.encoder, to);
  });
}

}  // namespace gradmill::rest
