#include "serving/rest/inference/json_rows.h"

#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/encode/input_cells.h"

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

void check_shape(const json& rows, const std::vector<table::EncodedColumn>& columns) {
  if (!rows.is_array() || rows.empty() || rows.front().is_primitive()) {
    throw invalid_input("the rows must be a non-empty array of objects or arrays");
  }
  for (std::size_t n = 0; n < rows.size(); ++n) {
    const json& row = rows[n];
    if (!row.is_object() && (!row.is_array() || row.size() != columns.size())) {
      throw invalid_input(fmt::format(
          "row {} has {} columns; the model expects {}", n + 1, row.size(), columns.size()));
    }
  }
}

void add_cells(const json& row,
               std::size_t place,
               const table::Encoder& encoder,
               table::CellRows& to) {
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  for (std::size_t k = 0; k < columns.size(); ++k) {
    if (row.is_object() && !row.contains(columns[k].name)) {
      throw invalid_input(fmt::format(
          "row {} has no column {}, which the model requires; use null for a missing value",
          place + 1,
          formats::in_quotes(columns[k].name)));
    }
    to.cells.push_back(cell_in(
        row.is_object() ? row[columns[k].name] : row[k], columns[k], encoder.header(), to.texts));
    check_date(to.cells.back(), columns[k]);
  }
}

std::vector<table::BadRow> undecodable_rows(const json& rows, const table::Encoder& encoder) {
  std::vector<table::BadRow> bad_rows;
  for (std::uint32_t n = 0; n < rows.size(); ++n) {
    try {
      table::CellRows cells;
      add_cells(rows[n], n, encoder, cells);
    } catch (const Error& error) {
      bad_rows.push_back({n, error.what()});
    }
    if (4 * bad_rows.size() > rows.size()) {  // Otherwise a small body could fill a large table.
      throw invalid_input(bad_rows.front().message);
    }
  }
  return bad_rows;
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
  const table::Cell cell = table::interpret_field(field, column, header, texts);
  // Tensors pass dates as Unix timestamps.
  const auto* const number = std::get_if<table::NumericInput>(&column.input);
  const bool is_timestamp = number != nullptr && !number->date_format.empty() &&
                            value.is_number() && cell.is_text() &&
                            !table::parse_date_seconds(texts[cell.text()], number->date_format);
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
  if (!header.format.na_values && is_numeric && value.is_number()) {
    return table::Cell::of_number(value.get<double>());
  }
  if (!header.format.na_values && !is_numeric && value.is_string()) {
    if (const table::Cell cell = table::parse_cell(value.get_ref<const std::string&>(), '.', texts);
        cell.is_text()) {
      return cell;
    }
  }
  return interpreted_cell(value, column, header, texts);
}

// Flattened, because g++ would otherwise make several calls for each cell.
[[gnu::flatten]] table::CellRows rows_in(const json& rows, const table::Encoder& encoder) {
  check_shape(rows, encoder.columns());
  table::CellRows all;
  // The rows may still turn out to lack their cells, so the reservation is limited.
  constexpr std::size_t kReservedCellsMax = 65536;
  all.cells.reserve(std::min(rows.size() * encoder.columns().size(), kReservedCellsMax));
  for (std::size_t n = 0; n < rows.size(); ++n) {
    add_cells(rows[n], n, encoder, all);
  }
  return all;
}

json placeholder_value(const table::EncodedColumn& column) {
  const auto* const number = std::get_if<table::NumericInput>(&column.input);
  return number == nullptr || number->median ? json() : json(0);
}

table::Table table_in(const json& rows,
                      const model::Signature& signature,
                      std::span<const std::string> texts) {
  const table::Encoder& encoder = signature.encoder;
  const table::Header& header = encoder.header();
  check_shape(rows, encoder.columns());
  table::Table table = {.columns = {},
                        .has_header = header.has_header,
                        .format = header.format,
                        .bad_rows = undecodable_rows(rows, encoder)};
  std::map<std::string_view, table::Column> columns;
  for (std::size_t k = 0; k < encoder.columns().size(); ++k) {
    const table::EncodedColumn& known = encoder.columns()[k];
    table::Column& column = columns[known.name];
    for (std::uint32_t n = 0; n < rows.size(); ++n) {
      const json& row = rows[n];
      column.cells.push_back(
          std::ranges::binary_search(table.bad_rows, n, {}, &table::BadRow::row)
              ? table::Cell()
              : cell_in(row.is_object() ? row[known.name] : row[k], known, header, column.texts));
    }
  }
  for (std::size_t n = 0; n < texts.size(); ++n) {
    table::Column& column = columns[signature.text_columns[n % signature.text_columns.size()]];
    column.cells.push_back(table::Cell::of_text(column.texts.intern(texts[n])));
  }
  for (const std::string& name : header.names) {  // A model without a header needs this order.
    if (auto entry = columns.extract(name)) {
      table.columns.emplace_back(std::move(entry.mapped())).name = name;
    }
  }
  return table;
}

}  // namespace gradmill::rest
