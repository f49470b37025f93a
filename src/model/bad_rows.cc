#include "model/bad_rows.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/date_text.h"

namespace gradmill::model {
namespace {

/// Adds an error for each row whose cell can be neither encoded nor imputed, unless it has one.
void add_cell_errors(const table::Column& column,
                     const table::NumericInput& input,
                     std::map<std::uint32_t, std::string>& errors) {
  const bool is_date = !input.date_format.empty();
  const auto is_invalid = [&](table::Cell cell) {
    return cell.is_number()
               ? is_date && !table::parse_date_or_iso(column.format_cell(cell), input.date_format)
               : is_unparsable_text(cell, column, input);
  };
  const table::Cells others = column.cells.without_numbers();
  const table::Cells& suspects = is_date ? column.cells : others;
  const auto invalid = std::count_if(suspects.begin(), suspects.end(), is_invalid);
  const bool rejects_invalid =
      invalid > 0 && !has_few_invalid_cells(static_cast<std::size_t>(invalid), column);
  const std::string expected = is_date ? "dates in the format " + input.date_format : "numbers";
  for (std::uint32_t row = 0; row < column.cells.size(); ++row) {
    const table::Cell cell = column.cells[row];
    const bool is_too_large = cell.is_number() && !input.can_encode(cell.number());
    if (is_too_large || (!cell.is_number() && !input.median) ||
        (rejects_invalid && is_invalid(cell))) {
      errors.try_emplace(
          row,
          fmt::format("column {} has {}; the model expects {}{}",
                      formats::in_quotes(column.name),
                      cell.is_missing() ? "no value" : formats::in_quotes(column.format_cell(cell)),
                      expected,
                      is_too_large ? " up to 3.4e38" : ""));
    }
  }
}

}  // namespace

bool has_few_invalid_cells(std::size_t invalid, const table::Column& column) {
  return invalid > 0 && 4 * invalid <= column.cells.size();
}

bool is_unparsable_text(table::Cell cell,
                        const table::Column& column,
                        const table::NumericInput& input) {
  if (!cell.is_text()) {
    return false;
  }
  const std::string_view text = column.texts.prefix(cell.text());
  return !input.treats_as_missing(text) &&
         (input.date_format.empty() || !table::parse_date_or_iso(text, input.date_format));
}

void require_usable_row(const table::Table& table, const std::string& name) {
  if (!table.bad_rows.empty() && table.bad_rows.size() == table.rows()) {
    throw with_context(name, invalid_input("no row is usable: " + table.bad_rows.front().message));
  }
}

void fill_bad_rows(table::Column& column,
                   const table::EncodedColumn& known,
                   std::span<const table::BadRow> bad_rows) {
  if (bad_rows.empty()) {
    return;
  }
  table::Cell filler;
  if (const auto* const number = std::get_if<table::NumericInput>(&known.input)) {
    filler = table::Cell::of_number(number->mean);
  } else if (const auto* const category = std::get_if<table::CategoricalInput>(&known.input);
             category != nullptr && !category->values.empty()) {
    filler = table::Cell::of_text(column.texts.intern(category->values.front()));
  }
  std::vector<table::Cell> cells(column.cells.begin(), column.cells.end());
  for (const table::BadRow& bad : bad_rows) {
    cells[bad.row] = filler;
  }
  column.cells = table::Cells(cells);
}

void find_bad_rows(table::Table& table, const table::Encoder& encoder) {
  std::map<std::string_view, const table::Column*> by_name;
  for (const table::Column& column : table.columns) {
    by_name.emplace(column.name, &column);
  }
  std::map<std::uint32_t, std::string> errors;
  for (table::BadRow& bad : table.bad_rows) {
    errors.emplace(bad.row, std::move(bad.message));
  }
  for (const table::EncodedColumn& known : encoder.columns()) {
    const auto* const input = std::get_if<table::NumericInput>(&known.input);
    if (const auto found = by_name.find(known.name); input != nullptr && found != by_name.end()) {
      add_cell_errors(*found->second, *input, errors);
    }
  }
  table.bad_rows.clear();
  for (auto& [row, message] : errors) {
    table.bad_rows.push_back({row, std::move(message)});
  }
}

}  // namespace gradmill::model
