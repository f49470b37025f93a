#include "table/read/csv/decimal_separator.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include <fmt/core.h>

#include "table/cell_text.h"

namespace gradmill::table {
namespace {

/// The number of fields of each kind.
class Votes {
 public:
  std::size_t& operator[](Vote vote) { return counts_[static_cast<std::size_t>(vote)]; }

 private:
  std::array<std::size_t, static_cast<std::size_t>(Vote::kMissing) + 1> counts_{};
};

/// Sums the votes of the numeric columns, and records in `is_numeric` which columns those are.
Votes count_votes(std::span<const Fields> rows, std::vector<bool>& is_numeric) {
  // In data rounded to three places, about one number in ten has fewer and is unambiguous.
  constexpr std::size_t kAmbiguousPerTypo = 30;
  std::vector<Votes> columns;
  for (const Fields& row : rows) {
    columns.resize(std::max(columns.size(), row.size()));
    for (std::size_t n = 0; n < row.size(); ++n) {
      ++columns[n][vote_of(row[n])];
    }
  }
  Votes all;
  for (Votes& column : columns) {
    // The header may be one of the texts.
    is_numeric.push_back(2 * column[Vote::kText] <= rows.size() - column[Vote::kMissing] + 1);
    if (!is_numeric.back()) {
      continue;
    }
    const std::size_t ambiguous = column[Vote::kAmbiguousPoint] + column[Vote::kAmbiguousComma];
    for (const Vote vote :
         {Vote::kPoint, Vote::kAmbiguousPoint, Vote::kComma, Vote::kAmbiguousComma}) {
      all[vote] += ambiguous > kAmbiguousPerTypo * column[vote] ? 0 : column[vote];
    }
  }
  return all;
}

std::string ambiguity_warning(char in_number, char decimal) {
  return fmt::format("the decimal separator is ambiguous; a number such as 1{}234 is read as {}",
                     in_number,
                     in_number == decimal ? "1.234" : "1234");
}

}  // namespace

Vote vote_of(std::string_view field) {
  const auto points = std::count(field.begin(), field.end(), '.');
  const bool has_sign = points > 0 || field.find(',') != std::string_view::npos;
  const std::optional<double> by_point = parse_formatted_number(field, '.');
  const std::optional<double> by_comma = has_sign ? parse_formatted_number(field, ',') : by_point;
  if (by_point && by_comma) {
    return *by_point == *by_comma ? Vote::kInteger
           : points > 0           ? Vote::kAmbiguousPoint
                                  : Vote::kAmbiguousComma;
  }
  if (by_comma) {
    // A field with three points is more likely an IP address than a number in the billions.
    return points < 3 ? Vote::kComma : Vote::kInteger;
  }
  return by_point ? Vote::kPoint : is_missing_marker(field) ? Vote::kMissing : Vote::kText;
}

DetectedDecimal detect_decimal_separator(std::span<const Fields> rows,
                                         char delimiter,
                                         bool prefers_comma) {
  DetectedDecimal detected;
  Votes votes = count_votes(rows, detected.is_numeric);
  const std::size_t points = votes[Vote::kPoint];
  const std::size_t commas = votes[Vote::kComma];
  const std::size_t ambiguous = votes[Vote::kAmbiguousPoint] + votes[Vote::kAmbiguousComma];
  if (points + commas + ambiguous == 0) {
    return detected;
  }
  const char in_number = votes[Vote::kAmbiguousComma] > votes[Vote::kAmbiguousPoint] ? ',' : '.';
  const bool is_guess = points + commas == 0;
  bool is_comma = false;
  if (!is_guess) {
    // In a comma-delimited file, "1,2" may be a list, so a single decimal point outweighs it.
    is_comma = delimiter == ',' ? points == 0 : commas > points;
  } else if (in_number == ',') {
    is_comma = prefers_comma || delimiter == ';';
  } else {
    is_comma = prefers_comma && (delimiter != ',' || detected.is_numeric.size() == 1);
  }
  const char decimal = is_comma ? ',' : '.';
  detected.separator = decimal;
  const bool few_rescale_many = in_number != decimal && ambiguous > 3 * (points + commas);
  // A few rows with 1,234 may be an excerpt of a table with decimal commas.
  const bool may_be_excerpt = in_number == ',' && rows.size() < 20;
  const bool is_conventional =
      !is_comma && !may_be_excerpt && (delimiter == ',' || delimiter == ' ');
  if ((is_guess || few_rescale_many) && !is_conventional) {
    detected.warning = ambiguity_warning(in_number, decimal);
  }
  return detected;
}

}  // namespace gradmill::table
