#include "table/encode/input_cells.h"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/separators.h"

namespace gradmill::table {
namespace {

/// Restores the zero that a date such as 030424 loses as a number.
std::string with_leading_zero(std::string digits, const std::string& format) {
  const bool lost_zero = (digits.size() == 5 || digits.size() == 7) &&
                         format.find_first_not_of("%dmyY") == std::string::npos &&
                         format != kBasicDateFormat;
  return digits.insert(0, lost_zero ? "0" : "");
}

/// Returns whether `text`, which may have been escaped in a CSV file, was missing in training.
bool is_training_marker(std::string_view text, const NumericInput& input, const Header& header) {
  const auto& listed = header.format.na_values;
  return std::ranges::any_of(std::array{text, unescape_formula(text)}, [&](std::string_view form) {
    return (listed ? std::ranges::contains(*listed, form) : is_missing_marker(form)) ||
           input.was_missing_in_training(form);
  });
}

/// Returns the largest number that a column of percentages may have without the sign.
double bare_percentage_max(const NumericInput& input) {
  return std::max(
      {1.0, input.mean + 10 * input.deviation, input.edges.empty() ? 0 : 2 * input.edges.back()});
}

/// Returns the decimal separator that the numbers of a file have by convention, or 0.
char conventional_decimal(char delimiter) {
  return delimiter == ';' ? ',' : delimiter == ',' || delimiter == 0 ? '.' : '\0';
}

/// Reads the cells of a numeric column independently of each other.
class NumberReader {
 public:
  /// `input` is null unless the column is a feature.
  NumberReader(Column& column,
               const NumericInput* input,
               const Header& header,
               const CellOrigin& origin)
      : column_(column),
        input_(input),
        header_(header),
        origin_(origin),
        forms_(column),
        missing_(na_numbers(origin.format.na_values ? origin.format : header.format)),
        trained_(header.separators_of(column.name)),
        decimal_(header.decimal_of(column.name)) {
    if (const auto unit = header.units.find(column.name); unit != header.units.end()) {
      unit_ = unit->second;
    }
    if (input != nullptr && unit_.symbol == "%" && !origin.is_training) {
      bare_max_ = bare_percentage_max(*input);
    }
  }

  void read() {
    bool changes = std::isfinite(bare_max_) || may_change('.') || may_change(',');
    std::vector<Cell> of_texts(column_.texts.size());
    for (std::uint32_t n = 0; n < of_texts.size(); ++n) {
      of_texts[n] = read_text(column_.texts[n]).value_or(Cell::of_text(n));
      changes = changes || of_texts[n] != Cell::of_text(n);
    }
    const TextPool& literals = column_.spellings.literals();
    std::vector<bool> needs_check(literals.size());
    for (std::uint32_t n = 0; n < literals.size(); ++n) {
      const std::string_view literal = literals.prefix(n);
      needs_check[n] = has_other_sign(literal) || is_new_failure(literal) || was_unread(literal);
      changes = changes || needs_check[n];
    }
    if (!changes) {
      return;
    }
    column_.reinterpret([&](Cell cell, std::size_t row) {
      if (cell.is_text()) {
        return of_texts[cell.text()];
      }
      const Cell style = column_.spellings.style(row, cell);
      const char separator =
          cell.is_number() ? forms_.at(row, cell).value_or(NumberForm()).ambiguous : '\0';
      const bool is_odd = style.is_text() && needs_check[style.text()];
      if (!is_odd && separator == 0 && (cell.is_missing() || cell.number() <= bare_max_)) {
        return cell;
      }
      const std::string text(formats::trimmed(column_.original_text(row)));
      if (is_odd) {
        return was_unread(text) ? Cell() : Cell::of_text(column_.texts.intern(text));
      }
      const auto value_with = [&](char decimal) { return parse_formatted_number(text, decimal); };
      const std::optional<double> value =
          separator == 0 ? cell.number() : read_ambiguous(separator, value_with, false);
      const std::optional<Cell> meant = cell_of(value, text);
      return meant ? *meant : Cell::of_text(column_.texts.intern(text));
    });
  }

 private:
  /// Returns whether a number with two readings may be anything but the fraction that it was parsed
  /// as. A point in a file or format with decimal points needs no check.
  [[nodiscard]] bool may_change(char separator) const {
    const bool is_conventional = separator == '.' && decimal_ == '.' && origin_.delimiter != ';' &&
                                 trained_.point != Use::kThousands && origin_.format.decimal != ',';
    return (!is_conventional || !missing_.empty()) && forms_.may_be_ambiguous(separator);
  }

  /// Returns the cell of the number `value`, which was written as `text`, unless it is invalid.
  [[nodiscard]] std::optional<Cell> cell_of(std::optional<double> value,
                                            std::string_view text) const {
    if (!value || !std::isfinite(*value) || (*value > bare_max_ && !text.contains('%'))) {
      return std::nullopt;
    }
    return std::ranges::contains(missing_, *value) ? Cell() : Cell::of_number(*value);
  }

  /// Returns whether `text` was a missing value in training, although it is a number now. A model
  /// of version 0.4 did not know 12.50-, for example.
  [[nodiscard]] bool was_unread(std::string_view text) const {
    if (header_.is_normalized || input_ == nullptr || input_->missing_markers.empty()) {
      return false;
    }
    // It did predict a plain number with the other separator, but not one grouped as in 1,23,456.
    const std::size_t comma = text.find(',');
    const bool has_lakhs = comma < text.size() && text.find(',', comma + 1) == comma + 3;
    return input_->was_missing_in_training(formats::trimmed(text)) &&
           (has_lakhs || text.find_first_not_of("0123456789., ") != std::string_view::npos);
  }

  /// Returns whether `text` is a spreadsheet's failed formula, such as #DIV/0!, in a feature that
  /// was never missing in training. Readers take it for a missing value.
  [[nodiscard]] bool is_new_failure(std::string_view text) const {
    const auto& listed =
        origin_.format.na_values ? origin_.format.na_values : header_.format.na_values;
    text = formats::trimmed(text);
    return !origin_.is_training && text.starts_with('#') &&
           (text.ends_with('!') || text.ends_with('?')) && input_ != nullptr &&
           input_->is_clipped && !input_->has_missing_indicator &&
           !(listed && std::ranges::contains(*listed, text));
  }

  /// Returns whether `text` has a sign that makes it another quantity than in training.
  [[nodiscard]] bool has_other_sign(std::string_view text) const {
    if (unit_.symbol.empty()) {  // Among numbers such as 12, 12% is not meant as 0.12.
      return input_ != nullptr && !origin_.is_training && std::abs(input_->mean) > 1 &&
             text.contains('%');
    }
    return std::ranges::any_of(kNumberSigns, [&](std::string_view sign) {
      return text.contains(sign) && !unit_.symbol.contains(sign) && is_numeric_field(text);
    });
  }

  /// Returns whether the training values speak for the other reading of a number such as 1,234.
  [[nodiscard]] bool is_doubtful(double value, bool is_fraction) const {
    constexpr double kGrouped = 1000;  // Smaller numbers have no thousands separator.
    if (input_ == nullptr || !input_->is_clipped) {
      return false;  // Unless a column is clipped, the encoder does not have its scale.
    }
    const std::vector<double>& edges = input_->edges;
    const double largest = edges.empty() ? std::abs(input_->mean) + 4 * input_->deviation
                                         : std::max(-edges.front(), edges.back());
    if (!is_fraction) {
      return largest < kGrouped && std::abs(value) > 2 * largest;
    }
    const auto is_integer = [](double number) { return number == std::floor(number); };
    const double smallest = edges.empty() ? input_->mean - 2 * input_->deviation : edges.front();
    return largest >= kGrouped && std::abs(value) < kGrouped &&
           (2 * std::abs(value) < smallest ||
            (is_integer(2 * input_->median.value_or(0)) && std::ranges::all_of(edges, is_integer)));
  }

  /// Returns the value of a number that is ambiguous with `separator`, unless it remains in doubt.
  /// `value_with(decimal)` is its value if that is the decimal separator.
  [[nodiscard]] std::optional<double> read_ambiguous(char separator,
                                                     const auto& value_with,
                                                     bool has_unit) const {
    const std::optional<double> fraction = value_with(separator);
    const std::optional<double> grouped = value_with(other_separator(separator));
    const Use use = trained_.of(separator);
    const bool was_fraction = use == Use::kUnknown
                                  ? separator == (has_unit ? unit_.decimal : decimal_)
                                  : use == Use::kDecimals;
    const std::optional<char> given = origin_.format.decimal;
    if (origin_.is_training || !fraction || !grouped || given == header_.decimal()) {
      return was_fraction ? fraction : grouped;
    }
    if (given) {
      return separator == *given ? fraction : grouped;
    }
    const char conventional = conventional_decimal(origin_.delimiter);
    const std::optional<double> as_fraction =
        (separator == '.' && decimal_ == '.' && conventional != ',' && !has_unit) ||
                !is_doubtful(*fraction, true)
            ? fraction
            : std::nullopt;
    const bool may_be_grouped = !is_doubtful(*grouped, false);
    if (was_fraction) {
      const bool is_other_kind_of_file =
          origin_.delimiter != 0 && conventional == other_separator(separator) &&
          header_.is_normalized && !header_.format.decimal &&
          conventional_decimal(header_.delimiter.value_or(',')) != conventional;
      return is_other_kind_of_file && may_be_grouped ? std::nullopt : as_fraction;
    }
    if (origin_.delimiter == Table::kSeveralDelimiters && use == Use::kUnknown) {
      return std::nullopt;
    }
    if (has_unit || separator != conventional) {
      return may_be_grouped ? grouped : std::nullopt;
    }
    // The model and the convention of this file disagree.
    const bool is_like_training =
        header_.format.decimal ||
        (header_.delimiter && conventional_decimal(*header_.delimiter) == conventional);
    if (!may_be_grouped || (!is_like_training && use == Use::kUnknown)) {
      return as_fraction;
    }
    return is_like_training || origin_.delimiter == 0 || !as_fraction ? grouped : std::nullopt;
  }

  /// Returns the number or missing value that `text` stands for, unless it is invalid.
  [[nodiscard]] std::optional<Cell> read_text(const std::string& text) const {
    if (was_unread(text)) {
      return Cell();
    }
    std::optional<double> value;
    if (const std::optional<Quantity> parts = split_quantity(text, unit_)) {
      const auto value_with = [&](char decimal) { return quantity_value(*parts, unit_, decimal); };
      const char separator = number_form(parts->number).value_or(NumberForm()).ambiguous;
      value = separator == 0 ? value_with('.') : read_ambiguous(separator, value_with, true);
    } else if (std::ranges::count(text, '.') > 2 && !has_other_sign(text) &&
               (trained_.point == Use::kThousands || (decimal_ == ',' && !origin_.is_training))) {
      value = parse_formatted_number(text, ',');  // Readers take 1.234.567.890 for an address.
    }
    if (const std::optional<Cell> cell = cell_of(value, text)) {
      return cell;
    }
    return input_ != nullptr && !origin_.is_training && is_training_marker(text, *input_, header_)
               ? std::optional(Cell())
               : std::nullopt;
  }

  Column& column_;
  const NumericInput* input_;
  const Header& header_;
  const CellOrigin& origin_;
  const NumberForms forms_;
  const std::vector<double> missing_;
  const Separators trained_;
  const char decimal_;  // That of the training column, if its separators do not say more.
  Unit unit_;
  double bare_max_ = HUGE_VAL;
};

void read_dates(Column& column, const NumericInput& input, const Header& header, bool is_training) {
  column.date_format = input.date_format;
  std::vector<bool> is_marker(is_training ? 0 : column.texts.size());
  for (std::uint32_t n = 0; n < is_marker.size(); ++n) {
    // Version 0.4 knew fewer notations, and its models saw the others as missing values.
    const std::string_view text = column.texts.prefix(n);
    is_marker[n] = is_training_marker(text, input, header) &&
                   !(header.is_normalized ? parse_date(text, input.date_format)
                                          : parse_date_as(text, "%Y-%m-%d"));
  }
  column.reinterpret([&](Cell cell, std::size_t row) {
    if (!cell.is_number()) {
      return cell.is_text() && cell.text() < is_marker.size() && is_marker[cell.text()] ? Cell()
                                                                                        : cell;
    }
    std::string text = column.original_text(row);
    if (!text.starts_with('0') && !parse_date_as(text, input.date_format)) {
      text = column.format_cell(cell);  // This drops the .0 of a float.
    }
    return Cell::of_text(column.texts.intern(with_leading_zero(text, input.date_format)));
  });
}

}  // namespace

void read_numbers(Column& column, const Header& header, const CellOrigin& origin) {
  NumberReader(column, nullptr, header, origin).read();
}

void read_names(Column& column, const Header& header) {
  column.restore_text();
  if (!header.is_normalized && column.spellings.literals().size() > 0) {
    column.reinterpret([&](Cell cell, std::size_t row) {
      return cell.is_text()
                 ? Cell::of_text(column.texts.intern(formats::trimmed(column.original_text(row))))
                 : cell;
    });
  }
}

void read_feature(Column& column,
                  const EncodedColumn& known,
                  const Header& header,
                  const CellOrigin& origin) {
  const auto* const input = std::get_if<NumericInput>(&known.input);
  if (input == nullptr) {
    read_names(column, header);
  } else if (input->date_format.empty()) {
    NumberReader(column, input, header, origin).read();
  } else {
    read_dates(column, *input, header, origin.is_training);
  }
}

bool is_bare_percentage(double number, const EncodedColumn& known, const Header& header) {
  const auto unit = header.units.find(known.name);
  const auto* const input = std::get_if<NumericInput>(&known.input);
  return unit != header.units.end() && unit->second.symbol == "%" && input != nullptr &&
         number > bare_percentage_max(*input);
}

Cell read_record_field(const std::string& field,
                       bool is_exact,
                       const EncodedColumn& known,
                       const Header& header,
                       TextPool& texts) {
  Column column;
  column.name = known.name;
  column.cells.push_back(column.parse(0, field, is_exact));
  apply_na_values(column, header.format);
  const TextFormat without_options;
  read_feature(column, known, header, {without_options});
  const Cell cell = column.cells[0];
  if (cell.is_number() && field.contains(',') && header.decimal_of(known.name) == '.' &&
      header.separators_of(known.name).comma == Use::kUnknown && !header.format.decimal &&
      std::holds_alternative<NumericInput>(known.input) && is_ambiguous(field)) {
    throw invalid_input("column " + formats::in_quotes(known.name) + " has " +
                        formats::in_quotes(field) +
                        ", whose decimal separator is ambiguous; send a number, not a string");
  }
  return cell.is_text() ? Cell::of_text(texts.intern(column.texts[cell.text()])) : cell;
}

std::vector<std::uint32_t> convert_dates_to_iso(Column& column,
                                                const std::string& given,
                                                const std::string& trained) {
  constexpr std::size_t kDigitsMin = 6;  // strptime() would read 1234 in the format %d%m%y.
  Column converted = {.name = column.name, .cells = {}, .texts = {}, .origins = column.origins};
  std::vector<std::uint32_t> in_trained_format;
  for (std::uint32_t row = 0; row < column.cells.size(); ++row) {
    const Cell cell = column.cells[row];
    const std::string text(formats::trimmed(cell.is_missing() ? "" : column.original_text(row)));
    const std::string date = cell.is_number() ? with_leading_zero(text, given) : text;
    const std::optional<DateTime> time =
        cell.is_text() || date.size() >= kDigitsMin ? parse_date_as(date, given) : std::nullopt;
    if (!time && parse_date_as(text, trained) && !parse_date_as(text, "%Y-%m-%d")) {
      in_trained_format.push_back(row);
    }
    std::string iso = time ? iso_text(*time) : text;
    if (time && !has_year(given)) {
      iso = iso.contains(' ') ? iso.substr(iso.find(' ') + 1) : "00:00";
    }
    converted.cells.push_back(converted.parse(row, iso));
  }
  column = std::move(converted);
  return in_trained_format;
}

}  // namespace gradmill::table
