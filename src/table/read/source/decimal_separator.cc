#include "table/read/source/decimal_separator.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>

#include <fmt/core.h>

#include "base/formats/text.h"
#include "table/cell_text.h"

namespace gradmill::table {
namespace {

// In data rounded to three places, about one number in ten has fewer and is unambiguous.
constexpr std::size_t kAmbiguousPerTypo = 30;

/// The number of fields of each kind.
class Votes {
 public:
  std::size_t& operator[](Vote vote) { return counts_[static_cast<std::size_t>(vote)]; }

 private:
  std::array<std::size_t, static_cast<std::size_t>(Vote::kMissing) + 1> counts_{};
};

/// Sums the votes of the numeric columns, and records in `is_numeric` which columns those are.
Votes count_votes(std::span<const Fields> rows, std::vector<bool>& is_numeric) {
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

/// Counts the distinct numbers with a point in a column that was parsed with decimal commas.
Votes count_point_votes(const Column& column) {
  Votes votes;
  const TextPool& literals = column.spellings.literals();
  for (std::uint32_t n = 0; n < literals.size(); ++n) {
    if (const std::string_view text = literals.prefix(n); text.find('.') != text.npos) {
      ++votes[vote_of(text)];
    }
  }
  return votes;
}

bool are_points_decimal(Votes votes) {
  return votes[Vote::kPoint] > votes[Vote::kComma] &&
         votes[Vote::kAmbiguousPoint] <= kAmbiguousPerTypo * votes[Vote::kPoint];
}

bool has_comma_in_number(const Column& column) {
  for (std::size_t row = 0; row < std::min(column.cells.size(), Cells::kChunkCells); ++row) {
    const Cell cell = column.cells[row];
    if (cell.is_number() && column.original_text(row).find(',') != std::string::npos) {
      return true;
    }
  }
  return false;
}

void reparse_points(Column& column, char decimal) {
  column.reinterpret([&](Cell cell, std::size_t row) {
    const std::string text = cell.is_number() ? column.original_text(row) : "";
    if (!text.contains('.')) {
      return cell;
    }
    const std::optional<double> number = parse_formatted_number(text, decimal);
    return number && std::isfinite(*number)
               ? Cell::of_number(*number)
               : Cell::of_text(column.texts.intern(formats::trimmed(text)));
  });
}

}  // namespace

Vote vote_of(std::string_view field) {
  const auto points = std::count(field.begin(), field.end(), '.');
  const bool has_sign = points > 0 || field.contains(',');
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

bool is_ambiguous(std::string_view field) {
  constexpr std::size_t kGroupDigits = 3;
  const std::size_t separator = field.find_first_of(".,");
  if (separator == std::string_view::npos || field.size() <= separator + kGroupDigits) {
    return false;  // Most numbers end here, which saves parsing them twice.
  }
  const Vote vote = vote_of(field);
  return vote == Vote::kAmbiguousPoint || vote == Vote::kAmbiguousComma;
}

DetectedDecimal detect_decimal_separator(std::span<const Fields> rows,
                                         char delimiter,
                                         const ReadOptions& options) {
  const bool prefers_comma = options.format.prefers_decimal_comma;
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
    // Codes such as 3.10 must not outvote a column of decimal commas, which leave them unchanged.
    is_comma =
        is_comma || (delimiter == ';' && votes[Vote::kAmbiguousPoint] == 0 && 4 * commas > points);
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

void settle_points(Table& table, const std::string& file, bool is_doubtful) {
  bool has_fractions = false;
  bool has_thousands = false;
  bool has_changed = false;
  for (Column& column : table.columns) {
    Votes votes = count_point_votes(column);
    const std::size_t points = votes[Vote::kPoint];
    const std::size_t ambiguous = votes[Vote::kAmbiguousPoint];
    const bool is_decimal = are_points_decimal(votes);
    if (points > 0 && ambiguous + votes[Vote::kComma] > 0) {
      reparse_points(column, is_decimal ? '.' : ',');
      has_changed = has_changed || is_decimal;
    }
    has_fractions = has_fractions || is_decimal;
    has_thousands = has_thousands || (!is_decimal && ambiguous > 0);
  }
  if (has_changed) {
    table.notes.push_back(
        {.code = "ambiguous_decimal",
         .message = file + ": decimal commas were expected, but a column has decimal points; in "
                           "such a column, 1.234 is read as a fraction"});
  }
  if (has_thousands && (is_doubtful || has_fractions) &&
      std::ranges::none_of(table.columns, has_comma_in_number)) {
    table.notes.push_back({.code = "ambiguous_decimal",
                           .message = file + ": " + ambiguity_warning('.', ','),
                           .remedy = {"decimal", ".", "use {} if that is wrong"}});
  }
}

bool has_decimal_points(const Column& column) {
  return are_points_decimal(count_point_votes(column));
}

bool reread_as_fractions(Column& column, char decimal) {
  const Vote ambiguous = decimal == '.' ? Vote::kAmbiguousPoint : Vote::kAmbiguousComma;
  const Vote other = decimal == '.' ? Vote::kComma : Vote::kPoint;
  bool has_ambiguous = false;
  const TextPool& literals = column.spellings.literals();  // No notation has thousands separators.
  for (std::uint32_t n = 0; n < literals.size() && !has_ambiguous; ++n) {
    has_ambiguous = vote_of(literals.prefix(n)) == ambiguous;
  }
  if (!has_ambiguous) {
    return false;
  }
  for (std::size_t row = 0; row < column.cells.size(); ++row) {
    if (vote_of(column.original_text(row)) == other) {
      return false;
    }
  }
  bool has_changed = false;
  column.reinterpret([&](Cell cell, std::size_t row) {
    const std::string text = cell.is_number() ? column.original_text(row) : "";
    const Cell meant = vote_of(text) == ambiguous ? parse_cell(text, decimal, column.texts) : cell;
    has_changed = has_changed || meant != cell;
    return meant;
  });
  return has_changed;
}

}  // namespace gradmill::table
