#include "table/encode/input_cells.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/profile/column_typing.h"
#include "table/read/csv/decimal_separator.h"

namespace gradmill::table {
namespace {

/// Parses the quantities. A number stays a string, and so is invalid, if it has another sign, or if
/// the column and the training data disagree on its decimal separator.
void read_in_unit(Column& column, const Unit& unit) {
  const bool has_other_decimal = parse_quantities(column, unit) != unit.decimal;
  std::set<std::string> other_signs = number_signs(column);
  std::erase_if(other_signs, [&](const std::string& sign) { return unit.symbol.contains(sign); });
  if (!has_other_decimal && other_signs.empty()) {
    return;
  }
  column.reinterpret([&](Cell cell, std::size_t row) {
    const std::string text(formats::trimmed(cell.is_number() ? column.original_text(row) : ""));
    const Vote vote = vote_of(split_quantity(text).value_or(Quantity()).number);
    const bool is_invalid =
        (has_other_decimal && (vote == Vote::kAmbiguousPoint || vote == Vote::kAmbiguousComma)) ||
        std::ranges::any_of(other_signs,
                            [&](const std::string& sign) { return text.contains(sign); });
    return is_invalid ? Cell::of_text(column.texts.intern(text)) : cell;
  });
}

/// Returns whether `field`, which was parsed with a decimal point, may have meant another number.
bool has_ambiguous_separator(const std::string& field, const Unit& unit) {
  const auto quantity =
      unit.decimal == ',' && unit.symbol != "%" ? split_quantity(field) : std::nullopt;
  return quantity ? vote_of(quantity->number) == Vote::kAmbiguousPoint
                  : field.contains(',') && parse_formatted_number(field, ',');
}

}  // namespace

void interpret_numbers(Column& column, const Header& header) {
  if (const auto unit = header.units.find(column.name); unit != header.units.end()) {
    read_in_unit(column, unit->second);
  }
}

void interpret_feature(Column& column, const EncodedColumn& known, const Header& header) {
  const auto* const number = std::get_if<NumericInput>(&known.input);
  if (number != nullptr && number->date_format.empty()) {
    interpret_numbers(column, header);
  } else if (number == nullptr) {
    column.restore_text();
  } else {
    column.reinterpret([&](Cell cell, std::size_t row) {
      if (!cell.is_number()) {
        return cell;
      }
      std::string text = column.original_text(row);
      if (!text.starts_with('0')) {
        text = column.format_cell(cell);  // Drops the .0 of a float.
        const bool lost_zero =
            (text.size() == 5 || text.size() == 7) &&
            number->date_format.find_first_not_of("%dmyY") == std::string::npos &&
            number->date_format != kBasicDateFormat;
        text.insert(0, lost_zero ? "0" : "");
      }
      return Cell::of_text(column.texts.intern(text));
    });
  }
}

Cell interpret_field(const std::string& field,
                     const EncodedColumn& known,
                     const Header& header,
                     TextPool& texts) {
  Column column;
  column.name = known.name;
  column.cells.push_back(column.parse(0, field));
  apply_na_values(column, header.format);
  interpret_feature(column, known, header);
  const Cell cell = column.cells[0];
  const auto unit = header.units.find(known.name);
  if (cell.is_number() &&
      has_ambiguous_separator(field, unit == header.units.end() ? Unit() : unit->second)) {
    throw invalid_input("column " + formats::in_quotes(known.name) + " has " +
                        formats::in_quotes(field) +
                        ", whose decimal separator is ambiguous; send a number, not a string");
  }
  return cell.is_text() ? Cell::of_text(texts.intern(column.texts[cell.text()])) : cell;
}

std::optional<Diagnostic> apply_training_decimal(Column& column, const Header& header) {
  const char decimal = header.point_columns.contains(column.name) ? '.' : ',';
  if (header.point_columns.empty() || !reread_as_fractions(column, decimal)) {
    return std::nullopt;
  }
  return Diagnostic{
      .code = "ambiguous_decimal",
      .column = column.name,
      .message = fmt::format("column {} is read as in training, where 1{}234 is a fraction",
                             formats::in_quotes(column.name),
                             decimal)};
}

bool convert_dates_to_iso(Column& column, const std::string& given) {
  const std::optional<std::string> format = match_date_format(column, given);
  if (!format) {
    return false;
  }
  Column converted;
  converted.name = column.name;
  for (std::size_t row = 0; row < column.cells.size(); ++row) {
    const std::string text(
        formats::trimmed(column.cells[row].is_missing() ? "" : column.original_text(row)));
    const std::optional<double> seconds = parse_date_seconds(text, *format);
    converted.cells.push_back(
        converted.parse(row, seconds ? iso_text(*seconds, has_utc_offset(*format)) : text));
  }
  column = std::move(converted);
  return true;
}

}  // namespace gradmill::table
