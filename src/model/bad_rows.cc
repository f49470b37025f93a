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
#include "table/cell_text.h"
#include "table/separators.h"

namespace gradmill::model {
namespace {

constexpr const char* kEmptyRowError = "the row has no value in any column that the model uses";

/// Returns whether `input` can encode or impute `cell`. A number in a date column is a timestamp.
[[gnu::always_inline]] inline bool is_usable_cell(table::Cell cell,
                                                  const table::TextPool& texts,
                                                  const table::NumericInput& input) {
  if (cell.is_number()) [[likely]] {
    return input.can_encode(cell.number());
  }
  return cell.is_missing() ? input.median.has_value()
                           : !input.date_format.empty() && input.date_seconds(texts[cell.text()]);
}

/// Describes the values that the column `name` takes, for a user who gave the unusable `text`.
std::string expected_values(const std::string& text,
                            const std::string& name,
                            const table::NumericInput& input,
                            const table::Header& header) {
  if (!input.date_format.empty()) {
    return "dates in the format " + input.date_format;
  }
  const auto unit = header.units.find(name);
  const std::string symbol = unit == header.units.end() ? "" : unit->second.symbol;
  const std::optional<table::Quantity> quantity = table::split_quantity(text);
  const bool has_unit = quantity && table::is_same_unit(quantity->symbol, symbol);
  if (symbol == "%") {
    return "percentages such as 12% or 0.12";
  }
  if (table::is_ambiguous(has_unit ? quantity->number : text) && !text.contains('%')) {
    return "numbers, and this decimal separator is ambiguous; give --decimal, or write the number "
           "without a thousands separator or with a fourth decimal place";
  }
  if (!symbol.empty() && symbol != table::kMagnitudeUnit && !symbol.starts_with('-')) {
    return "numbers in " + formats::in_quotes(symbol);
  }
  if (text.contains('%')) {
    return "numbers without a percent sign";
  }
  return input.allows_invalid_text
             ? "numbers; if the column holds codes, train with it as a category"
             : "numbers";
}

/// Returns whether the model has learnt from rows without any value.
bool predicts_empty_rows(const table::Encoder& encoder) {
  const std::vector<table::EncodedColumn>& columns = encoder.columns();
  const auto* const sole =
      columns.size() == 1 ? std::get_if<table::NumericInput>(&columns.front().input) : nullptr;
  // Without encoded columns, the rows are texts, which the backbone judges.
  return encoder.header().has_empty_rows || columns.empty() ||
         (sole != nullptr && sole->has_missing_indicator);
}

}  // namespace

std::string cell_error(table::Cell cell,
                       const table::TextPool& texts,
                       const table::EncodedColumn& known,
                       const table::Header& header) {
  const std::string text = texts.format_cell(cell);
  return fmt::format(
      "column {} has {}; the model expects {}",
      formats::in_quotes(known.name),
      cell.is_missing() ? "no value" : formats::in_quotes(text),
      cell.is_number()
          ? "numbers up to 3.4e38"
          : expected_values(text, known.name, std::get<table::NumericInput>(known.input), header));
}

std::string record_error(const Signature& signature,
                         std::span<const table::Cell> cells,
                         const table::TextPool& pool,
                         std::span<const std::string> texts) {
  const table::Encoder& encoder = signature.encoder;
  for (std::size_t k = 0; k < cells.size(); ++k) {
    const table::EncodedColumn& known = encoder.columns()[k];
    if (const auto* const input = std::get_if<table::NumericInput>(&known.input);
        input != nullptr && !is_usable_cell(cells[k], pool, *input)) {
      return cell_error(cells[k], pool, known, encoder.header());
    }
  }
  const bool is_empty = std::ranges::all_of(cells, &table::Cell::is_missing) &&
                        std::ranges::all_of(texts, table::is_missing_marker);
  return is_empty && !predicts_empty_rows(encoder) ? kEmptyRowError : "";
}

void find_bad_rows(table::Table& table, const Signature& signature) {
  const table::Encoder& encoder = signature.encoder;
  std::map<std::string_view, const table::Column*> by_name;
  for (const table::Column& column : table.columns) {
    by_name.emplace(column.name, &column);
  }
  std::map<std::uint32_t, std::string> errors;
  for (table::BadRow& bad : table.bad_rows) {
    errors.emplace(bad.row, std::move(bad.message));
  }
  std::vector<const table::Column*> used;
  for (const table::EncodedColumn& known : encoder.columns()) {
    const auto found = by_name.find(known.name);
    if (found == by_name.end()) {
      continue;  // The encoder reports it.
    }
    const table::Column& column = *used.emplace_back(found->second);
    const auto* const input = std::get_if<table::NumericInput>(&known.input);
    const std::size_t rows = input == nullptr ? 0 : column.cells.size();
    for (std::uint32_t row = 0; row < rows; ++row) {
      if (const table::Cell cell = column.cells[row];
          !is_usable_cell(cell, column.texts, *input) && !errors.contains(row)) {
        errors.emplace(row, cell_error(cell, column.texts, known, encoder.header()));
      }
    }
  }
  for (const std::string& name : signature.text_columns) {
    used.push_back(by_name.at(name));
  }
  const std::size_t rows = predicts_empty_rows(encoder) ? 0 : table.rows();
  for (std::uint32_t row = 0; row < rows; ++row) {
    if (std::ranges::all_of(used,
                            [row](auto* column) { return column->cells[row].is_missing(); })) {
      errors.emplace(row, kEmptyRowError);
    }
  }
  table.bad_rows.clear();
  for (auto& [row, message] : errors) {
    table.bad_rows.push_back({row, std::move(message)});
  }
}

void require_usable_row(std::span<const table::BadRow> bad_rows,
                        std::size_t rows,
                        const std::string& name) {
  if (!bad_rows.empty() && bad_rows.size() == rows) {
    throw with_context(name, invalid_input("no row is usable: " + bad_rows.front().message));
  }
}

table::Cell placeholder_cell(const table::EncodedColumn& known, table::TextPool& texts) {
  if (const auto* const number = std::get_if<table::NumericInput>(&known.input)) {
    return table::Cell::of_number(number->mean);
  }
  const auto* const category = std::get_if<table::CategoricalInput>(&known.input);
  return category != nullptr && !category->values.empty()
             ? table::Cell::of_text(texts.intern(category->values.front()))
             : table::Cell();
}

void fill_bad_rows(table::Column& column,
                   const table::EncodedColumn& known,
                   std::span<const table::BadRow> bad_rows) {
  if (bad_rows.empty()) {
    return;
  }
  const table::Cell filler = placeholder_cell(known, column.texts);
  std::vector<table::Cell> cells(column.cells.begin(), column.cells.end());
  for (const table::BadRow& bad : bad_rows) {
    cells[bad.row] = filler;
  }
  column.cells = table::Cells(cells);
}

}  // namespace gradmill::model
