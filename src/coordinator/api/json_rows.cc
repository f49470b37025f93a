#include "coordinator/api/json_rows.h"

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "net/http/message.h"
#include "table/cell_text.h"

namespace gradmill::coordinator::web {
namespace {

using nlohmann::json;

/// Returns the column's spelling of a Boolean, which differs between pandas, R and spreadsheets.
std::string spelling_of(bool truth, const table::EncodedColumn& column) {
  if (const auto* const category = std::get_if<table::CategoricalInput>(&column.input)) {
    for (const std::string& value : category->values) {
      if (http::lower_case(value) == (truth ? "true" : "false")) {
        return value;
      }
    }
  }
  return truth ? "1" : "0";
}

table::Cell cell_of_text(std::string_view text,
                         const table::EncodedColumn& column,
                         table::TextPool& texts) {
  const table::Cell cell = table::parse_cell(text, '.', texts);
  // Unlike in a file, there are no other rows from which to infer the decimal separator.
  if (cell.is_number() && text.find(',') != std::string_view::npos &&
      table::parse_formatted_number(text, ',')) {
    throw invalid_input("column " + formats::in_quotes(column.name) + " has " +
                        formats::in_quotes(text) +
                        ", whose decimal separator is ambiguous; send it as a JSON number");
  }
  return cell;
}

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
    throw invalid_input("'rows' must be a non-empty array of objects or arrays");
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
               const std::vector<table::EncodedColumn>& columns,
               table::CellRows& to) {
  for (std::size_t k = 0; k < columns.size(); ++k) {
    if (row.is_object() && !row.contains(columns[k].name)) {
      throw invalid_input(fmt::format(
          "row {} has no column {}, which the model requires; use null for a missing value",
          place + 1,
          formats::in_quotes(columns[k].name)));
    }
    to.cells.push_back(
        cell_in(row.is_object() ? row[columns[k].name] : row[k], columns[k], to.texts));
    check_date(to.cells.back(), columns[k]);
  }
}

}  // namespace

table::Cell cell_in(const json& value, const table::EncodedColumn& column, table::TextPool& texts) {
  if (value.is_number()) {
    return table::Cell::of_number(value.get<double>());
  }
  if (value.is_string()) {
    return cell_of_text(formats::trimmed(value.get_ref<const std::string&>()), column, texts);
  }
  if (value.is_boolean()) {
    return table::parse_cell(spelling_of(value.get<bool>(), column), '.', texts);
  }
  if (!value.is_null()) {
    throw invalid_input(
        "column " + formats::in_quotes(column.name) +
        " contains an array or an object; a cell must be a number, a string or null");
  }
  return {};
}

table::CellRows rows_in(const json& rows, const table::Encoder& encoder) {
  check_shape(rows, encoder.columns());
  table::CellRows all;
  all.cells.reserve(encoder.columns().size());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    add_cells(rows[n], n, encoder.columns(), all);
  }
  return all;
}

json placeholder_value(const table::EncodedColumn& column) {
  const auto* const number = std::get_if<table::NumericInput>(&column.input);
  return number == nullptr || number->median ? json() : json(0);
}

std::vector<std::uint32_t> replace_invalid_rows(json& rows, const table::Encoder& encoder) {
  check_shape(rows, encoder.columns());
  std::vector<std::uint32_t> invalid_rows;
  for (std::uint32_t n = 0; n < rows.size(); ++n) {
    try {
      table::CellRows one;
      add_cells(rows[n], n, encoder.columns(), one);
      static_cast<void>(encoder.encode(one, 0, 1));
    } catch (const Error&) {
      invalid_rows.push_back(n);
    }
    if (4 * invalid_rows.size() > rows.size()) {
      return {};
    }
  }
  json row = json::array();
  for (const table::EncodedColumn& column : encoder.columns()) {
    row.push_back(placeholder_value(column));
  }
  for (const std::uint32_t n : invalid_rows) {
    rows[n] = row;
  }
  return invalid_rows;
}

}  // namespace gradmill::coordinator::web
