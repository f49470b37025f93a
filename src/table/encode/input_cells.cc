#include "table/encode/input_cells.h"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/profile/column_typing.h"
#include "table/read/source/decimal_separator.h"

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
                  : field.contains(',') && is_ambiguous(field);
}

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

/// Reads the cells of a numeric column independently of each other.
class NumberReader {
 public:
  /// `input` is null unless the column is a feature.
  NumberReader(Column& column,
               const NumericInput* input,
               const Header& header,
               const TextFormat& given)
      : column_(column),
        input_(input),
        header_(header),
        given_(given),
        overrides_decimal_(given.decimal && given.decimal != header.format.decimal),
        has_points_(header.point_columns.contains(column.name)) {
    if (const auto unit = header.units.find(column.name); unit != header.units.end()) {
      unit_ = unit->second;
    }
    if (input != nullptr && unit_.symbol == "%") {
      bare_max_ = bare_percentage_max(*input);
    }
  }

  void read() {
    // A reader has taken 95,000 between semicolons for a fraction, and kept no literal of it.
    const bool doubts_commas = is_doubtful(1, true) && !column_.spellings.has_plain_numbers();
    bool changes = std::isfinite(bare_max_) || doubts_commas;
    std::vector<Cell> of_texts(column_.texts.size());
    for (std::uint32_t n = 0; n < of_texts.size(); ++n) {
      of_texts[n] = read_text(column_.texts[n]).value_or(Cell::of_text(n));
      changes = changes || of_texts[n] != Cell::of_text(n);
    }
    const TextPool& literals = column_.spellings.literals();
    std::vector<bool> needs_check(literals.size());
    for (std::uint32_t n = 0; n < literals.size(); ++n) {
      const std::string_view literal = literals.prefix(n);
      needs_check[n] = has_other_sign(literal) || is_ambiguous(literal) || is_new_failure(literal);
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
      const bool is_checked = style.is_text() && needs_check[style.text()];
      if (cell.is_missing()) {
        const std::string text = is_checked ? column_.original_text(row) : "";
        return is_new_failure(text) ? Cell::of_text(column_.texts.intern(text)) : cell;
      }
      if (!is_checked && doubts_commas && is_doubtful(cell.number(), true)) {
        if (const std::string text(formats::trimmed(column_.original_text(row)));
            text.contains(',') && is_ambiguous(text)) {
          return Cell::of_text(column_.texts.intern(text));
        }
      }
      if (!is_checked && cell.number() <= bare_max_) {
        return cell;
      }
      const std::string text(formats::trimmed(column_.original_text(row)));
      const std::optional<double> number =
          is_checked ? read_literal(text, cell.number()) : cell.number();
      return number && !lacks_percent_sign(*number, text)
                 ? Cell::of_number(*number)
                 : Cell::of_text(column_.texts.intern(text));
    });
  }

 private:
  /// Returns whether `text` is a spreadsheet's failed formula, such as #DIV/0!, in a feature that
  /// was never missing in training. Readers take it for a missing value.
  [[nodiscard]] bool is_new_failure(std::string_view text) const {
    const auto& listed = given_.na_values ? given_.na_values : header_.format.na_values;
    text = formats::trimmed(text);
    return text.starts_with('#') && (text.ends_with('!') || text.ends_with('?')) &&
           input_ != nullptr && input_->is_clipped && !input_->has_missing_indicator &&
           !(listed && std::ranges::contains(*listed, text));
  }

  [[nodiscard]] bool lacks_percent_sign(double number, std::string_view text) const {
    return number > bare_max_ && !text.contains('%');
  }

  /// Returns whether `text` has a sign that makes it another quantity than in training.
  [[nodiscard]] bool has_other_sign(std::string_view text) const {
    if (unit_.symbol.empty()) {  // Among numbers such as 12, 12% is not meant as 0.12.
      return input_ != nullptr && std::abs(input_->mean) > 1 && text.contains('%');
    }
    return std::ranges::any_of(kNumberSigns, [&](std::string_view sign) {
      return text.contains(sign) && !unit_.symbol.contains(sign);
    });
  }

  /// Returns whether the training values speak for the other reading of a number such as 1,234.
  [[nodiscard]] bool is_doubtful(double value, bool is_fraction) const {
    constexpr double kGrouped = 1000;  // Smaller numbers have no thousands separator.
    if (input_ == nullptr || !input_->is_clipped || overrides_decimal_ || given_.decimal == '.') {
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

  /// Returns the value of `text`, which a reader has parsed as `parsed`, unless it is invalid.
  [[nodiscard]] std::optional<double> read_literal(const std::string& text, double parsed) const {
    if (has_other_sign(text)) {
      return std::nullopt;
    }
    const char separator = text.contains(',') ? ',' : '.';
    const double fraction = parse_formatted_number(text, separator).value_or(parsed);
    if (separator == '.' && given_.decimal == ',' && !has_points_) {
      // The option holds, unless both the file's delimiter and the training values contradict it.
      const double grouped = parse_formatted_number(text, ',').value_or(parsed);
      if (!is_doubtful(grouped, false)) {
        return grouped;
      }
    }
    const bool had_commas =
        !has_points_ && (header_.format.prefers_decimal_comma || unit_.decimal == ',');
    const bool is_fraction = parsed == fraction ||
                             (!overrides_decimal_ && (separator == ',' ? had_commas : has_points_));
    const double value = is_fraction ? fraction : parsed;
    return is_doubtful(value, is_fraction) ? std::nullopt : std::optional(value);
  }

  /// Returns the value of a text such as "1.5 kg" if it has the column's unit.
  [[nodiscard]] std::optional<double> read_quantity(std::string_view text) const {
    const std::optional<Quantity> parts =
        unit_.symbol.empty() ? std::nullopt : split_quantity(text);
    if (!parts) {
      return std::nullopt;
    }
    const std::string_view exponent =
        unit_.symbol == kMagnitudeUnit ? magnitude_exponent(parts->symbol) : "";
    if (exponent.empty() && !is_same_unit(parts->symbol, unit_.symbol)) {
      return std::nullopt;
    }
    const Vote vote = vote_of(parts->number);
    const char decimal = vote == Vote::kComma   ? ','
                         : vote == Vote::kPoint ? '.'
                         : overrides_decimal_   ? given_.decimal.value()
                                                : unit_.decimal;
    const std::optional<double> value = parse_formatted_number(
        std::string(parts->number).append(unit_.symbol == "%" ? "%" : exponent), decimal);
    return value && is_ambiguous(parts->number) &&
                   is_doubtful(*value, parts->number.contains(decimal))
               ? std::nullopt
               : value;
  }

  /// Returns the number or missing value that `text` stands for, unless it is invalid.
  [[nodiscard]] std::optional<Cell> read_text(const std::string& text) const {
    std::optional<double> number = read_quantity(text);
    if (!number && given_.decimal != '.' && vote_of(text) == Vote::kComma &&
        !has_other_sign(text)) {
      number = parse_formatted_number(text, ',');
    }
    if (number && std::isfinite(*number) && !lacks_percent_sign(*number, text)) {
      return std::ranges::contains(na_numbers(given_.na_values ? given_ : header_.format), *number)
                 ? Cell()
                 : Cell::of_number(*number);
    }
    return input_ != nullptr && is_training_marker(text, *input_, header_) ? std::optional(Cell())
                                                                           : std::nullopt;
  }

  Column& column_;
  const NumericInput* input_;
  const Header& header_;
  const TextFormat& given_;
  bool overrides_decimal_;
  bool has_points_;  // Whether the column had decimal points among decimal commas.
  Unit unit_;
  double bare_max_ = HUGE_VAL;
};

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
        // format_cell() drops the .0 of a float.
        text = with_leading_zero(column.format_cell(cell), number->date_format);
      }
      return Cell::of_text(column.texts.intern(text));
    });
  }
}

void read_numbers(Column& column, const Header& header, const TextFormat& given) {
  NumberReader(column, nullptr, header, given).read();
}

void read_feature(Column& column,
                  const EncodedColumn& known,
                  const Header& header,
                  const TextFormat& given) {
  const auto* const input = std::get_if<NumericInput>(&known.input);
  if (input != nullptr && input->date_format.empty()) {
    NumberReader(column, input, header, given).read();
    return;
  }
  interpret_feature(column, known, header);
  std::vector<bool> is_marker(input == nullptr ? 0 : column.texts.size());
  for (std::uint32_t n = 0; n < is_marker.size(); ++n) {
    const std::string_view text = column.texts.prefix(n);
    is_marker[n] =
        is_training_marker(text, *input, header) && !parse_date_or_iso(text, input->date_format);
  }
  if (std::ranges::contains(is_marker, true)) {
    column.reinterpret([&](Cell cell, std::size_t /*row*/) {
      return cell.is_text() && is_marker[cell.text()] ? Cell() : cell;
    });
  }
}

bool is_bare_percentage(double number, const EncodedColumn& known, const Header& header) {
  const auto unit = header.units.find(known.name);
  const auto* const input = std::get_if<NumericInput>(&known.input);
  return unit != header.units.end() && unit->second.symbol == "%" && input != nullptr &&
         number > bare_percentage_max(*input);
}

Cell read_record_field(const std::string& field,
                       const EncodedColumn& known,
                       const Header& header,
                       TextPool& texts) {
  Column column;
  column.name = known.name;
  column.cells.push_back(column.parse(0, field));
  apply_na_values(column, header.format);
  read_feature(column, known, header, header.format);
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

std::vector<std::uint32_t> convert_dates_to_iso(Column& column,
                                                const std::string& given,
                                                const std::string& trained) {
  constexpr std::size_t kDigitsMin = 6;  // strptime() would read 1234 in the format %d%m%y.
  Column converted = {.name = column.name, .cells = {}, .texts = {}, .origins = column.origins};
  std::vector<std::uint32_t> in_trained_format;
  std::string format = given;  // That of the latest date, which saves a search for most rows.
  for (std::uint32_t row = 0; row < column.cells.size(); ++row) {
    const Cell cell = column.cells[row];
    const std::string text(formats::trimmed(cell.is_missing() ? "" : column.original_text(row)));
    const std::string date = cell.is_number() ? with_leading_zero(text, given) : text;
    std::optional<double> seconds;
    if (!cell.is_missing() && (cell.is_text() || date.size() >= kDigitsMin)) {
      seconds = parse_date_seconds(date, format);
      if (const auto found = seconds
                                 ? std::nullopt
                                 : detect_date_format(std::array{std::string_view(date)}, given)) {
        seconds = parse_date_seconds(date, format = *found);
      }
    }
    if (!seconds && parse_date_seconds(text, trained) && !parse_date_or_iso(text, "%Y-%m-%d")) {
      in_trained_format.push_back(row);
    }
    converted.cells.push_back(
        converted.parse(row, seconds ? iso_text(*seconds, has_utc_offset(format)) : text));
  }
  column = std::move(converted);
  return in_trained_format;
}

}  // namespace gradmill::table
