#include "table/decimal_vote.h"

#include <algorithm>

#include <fmt/core.h>

#include "table/cell_text.h"

namespace gradmill::table {
namespace {

/// Vote totals over all numeric columns, excluding probable typos.
struct Tally {
  std::int64_t commas = 0;
  std::int64_t points = 0;
  std::int64_t ambiguous_points = 0;
  std::int64_t ambiguous_commas = 0;
  std::int64_t three_places = 0;
};

Tally tally_of(std::span<const Votes> columns, std::size_t rows, char delimiter) {
  Tally all;
  for (const Votes& votes : columns) {
    if (!votes.is_numeric_column(rows)) {
      continue;
    }
    if (!votes.are_typos(Vote::kComma, Vote::kAmbiguousPoint)) {
      all.commas += votes[Vote::kComma];
      all.three_places += votes.three_places();
    }
    // Without other evidence, 1,234 is a decimal only in semicolon-delimited files.
    const bool are_typos =
        (delimiter == ';' && votes.are_typos(Vote::kPoint, Vote::kAmbiguousComma)) ||
        votes[Vote::kComma] > kAmbiguousPerTypo * votes[Vote::kPoint];
    if (!are_typos) {
      all.points += votes[Vote::kPoint];
    }
    all.ambiguous_points += votes[Vote::kAmbiguousPoint];
    all.ambiguous_commas += votes[Vote::kAmbiguousComma];
  }
  return all;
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

bool Votes::has_three_places(std::string_view field) {
  field.remove_prefix(field.find(',') + 1);
  return std::min(field.size(), field.find_first_not_of("0123456789")) == 3;
}

bool Votes::has_groups(std::string_view field) {
  return field.find_first_of(".,") != field.find_last_of(".,");
}

bool Votes::are_typos(Vote certain, Vote ambiguous) const {
  return grouped_ == 0 && (*this)[ambiguous] > kAmbiguousPerTypo * (*this)[certain];
}

bool Votes::is_numeric_column(std::size_t rows) const {
  const std::int64_t words = (*this)[Vote::kText];
  return static_cast<std::int64_t>(rows) - (*this)[Vote::kMissing] - words >= words - 1;
}

std::optional<char> winning_decimal_separator(std::span<const Votes> columns,
                                              std::size_t rows,
                                              char delimiter) {
  const auto [commas, points, ambiguous_points, ambiguous_commas, three_places] =
      tally_of(columns, rows, delimiter);
  // In a comma-delimited file, "1,2" may be a list or a typo. One unambiguous decimal point
  // outweighs it, as do many ambiguous points.
  constexpr std::int64_t kAmbiguousPerComma = 10;
  if (delimiter == ',' && (points > 0 || ambiguous_points > kAmbiguousPerComma * (commas + 1))) {
    return '.';
  }
  // A few decimal commas among many numbers like 86,116 are probably mistyped thousands.
  if (delimiter != ';' && commas > 0 && three_places == 0 &&
      ambiguous_commas > kAmbiguousPerTypo * commas) {
    return '.';
  }
  return commas + points == 0 ? std::nullopt : std::optional(commas > points ? ',' : '.');
}

std::optional<std::size_t> cost_to_override_decimal(std::span<const Votes> columns,
                                                    std::size_t rows,
                                                    char delimiter) {
  const Tally all = tally_of(columns, rows, delimiter);
  const std::optional<char> decimal = winning_decimal_separator(columns, rows, delimiter);
  const std::int64_t certain = decimal == ',' ? all.commas : all.points;
  const std::int64_t changed =
      all.ambiguous_points + all.ambiguous_commas + (decimal == ',' ? all.points : all.commas);
  // A separator that appears in many rows is not a typo.
  const bool is_shown = std::ranges::any_of(columns, [&](const Votes& votes) {
    return votes.is_numeric_column(rows) &&
           votes[decimal == ',' ? Vote::kComma : Vote::kPoint] >
               2 + static_cast<std::int64_t>(rows) / kAmbiguousPerTypo;
  });
  const bool has_commas_between = delimiter == ',' && columns.size() > 1;
  const bool has_other =
      decimal == ',' || !has_commas_between || all.commas + all.ambiguous_commas > 0;
  return has_other && !is_shown && changed >= std::max<std::int64_t>(certain, 1)
             ? std::optional(static_cast<std::size_t>(
                   certain + (all.ambiguous_points + all.ambiguous_commas) / kAmbiguousPerTypo))
             : std::nullopt;
}

std::string decimal_separator_warning(std::span<const Votes> columns,
                                      std::size_t rows,
                                      char delimiter) {
  const Tally all = tally_of(columns, rows, delimiter);
  const std::optional<char> decimal = winning_decimal_separator(columns, rows, delimiter);
  const std::int64_t certain = decimal == ',' ? all.commas : all.points;
  // One bad row can add a vote in every column, which is significant in a small file.
  constexpr std::int64_t kAmbiguousPerBadRow = 3;
  const bool may_be_one_row = std::ranges::all_of(columns, [&](const Votes& votes) {
    return votes[decimal == ',' ? Vote::kComma : Vote::kPoint] <= 1;
  });
  const auto by_few = [&](std::int64_t ambiguous, const std::string& reading) {
    return ambiguous <= (may_be_one_row ? kAmbiguousPerBadRow : kAmbiguousPerTypo) * certain
               ? ""
               : fmt::format(
                     "{} numbers such as {} because {}{} a decimal {}; if that is a typo, correct "
                     "it",
                     ambiguous,
                     reading,
                     certain,
                     certain == 1 ? " value implies" : " values imply",
                     decimal == ',' ? "comma" : "point");
  };
  if (decimal == ',' && delimiter != ';' && all.ambiguous_commas > all.ambiguous_points) {
    return by_few(all.ambiguous_commas, "1,234 are read as 1.234");
  }
  if (decimal == ',') {
    return by_few(all.ambiguous_points, "1.234 are read as 1234");
  }
  return decimal && delimiter == ';' ? by_few(all.ambiguous_commas, "1,234 are read as 1234") : "";
}

}  // namespace gradmill::table
