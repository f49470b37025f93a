#include "table/decimal_vote.h"

#include <algorithm>

#include "table/cell_text.h"

namespace gradmill::table {
namespace {

/// The votes that count, of all columns of numbers.
struct Tally {
  std::int64_t commas = 0;
  std::int64_t points = 0;
  std::int64_t unsure_points = 0;
  std::int64_t unsure_commas = 0;
  std::int64_t three_places = 0;
};

Tally tally_of(std::span<const Votes> columns, std::size_t rows, char delimiter) {
  Tally all;
  for (const Votes& votes : columns) {
    if (!votes.are_of_numbers(rows)) {
      continue;
    }
    if (!votes.are_slips(Vote::kComma, Vote::kUnsurePoint)) {
      all.commas += votes[Vote::kComma];
      all.three_places += votes.three_places();
    }
    // Only between semicolons is 1,234 a fraction by itself.
    const bool are_slips =
        (delimiter == ';' && votes.are_slips(Vote::kPoint, Vote::kUnsureComma)) ||
        votes[Vote::kComma] > kUnsureOfSlip * votes[Vote::kPoint];
    if (!are_slips) {
      all.points += votes[Vote::kPoint];
    }
    all.unsure_points += votes[Vote::kUnsurePoint];
    all.unsure_commas += votes[Vote::kUnsureComma];
  }
  return all;
}

}  // namespace

Vote vote_of(std::string_view field) {
  const auto points = std::count(field.begin(), field.end(), '.');
  const bool has_sign = points > 0 || field.find(',') != std::string_view::npos;
  const std::optional<double> by_point = number_in(field, '.');
  const std::optional<double> by_comma = has_sign ? number_in(field, ',') : by_point;
  if (by_point && by_comma) {
    return *by_point == *by_comma ? Vote::kWhole
           : points > 0           ? Vote::kUnsurePoint
                                  : Vote::kUnsureComma;
  }
  if (by_comma) {
    // Three points are rather those of an IP address than of a thousand millions.
    return points < 3 ? Vote::kComma : Vote::kWhole;
  }
  return by_point ? Vote::kPoint : spells_gap(field) ? Vote::kGap : Vote::kWord;
}

bool Votes::has_three_places(std::string_view field) {
  field.remove_prefix(field.find(',') + 1);
  return std::min(field.size(), field.find_first_not_of("0123456789")) == 3;
}

bool Votes::has_groups(std::string_view field) {
  return field.find_first_of(".,") != field.find_last_of(".,");
}

bool Votes::are_slips(Vote sure, Vote unsure) const {
  return grouped_ == 0 && (*this)[unsure] > kUnsureOfSlip * (*this)[sure];
}

bool Votes::are_of_numbers(std::size_t rows) const {
  const std::int64_t words = (*this)[Vote::kWord];
  return static_cast<std::int64_t>(rows) - (*this)[Vote::kGap] - words >= words - 1;
}

std::optional<char> decimal_by(std::span<const Votes> columns, std::size_t rows, char delimiter) {
  const auto [commas, points, unsure_points, unsure_commas, three_places] =
      tally_of(columns, rows, delimiter);
  // Between commas "1,2" may be a list or a slip, so that a single point outweighs it, and so do
  // many that might stand between thousands.
  constexpr std::int64_t kUnsureOfOne = 10;
  if (delimiter == ',' && (points > 0 || unsure_points > kUnsureOfOne * (commas + 1))) {
    return '.';
  }
  // A few commas are slips among thousands, which these would be without them.
  if (delimiter != ';' && commas > 0 && three_places == 0 &&
      unsure_commas > kUnsureOfSlip * commas) {
    return '.';
  }
  return commas + points == 0 ? std::nullopt : std::optional(commas > points ? ',' : '.');
}

std::optional<std::size_t> cost_of_other_decimal(std::span<const Votes> columns,
                                                 std::size_t rows,
                                                 char delimiter) {
  const Tally all = tally_of(columns, rows, delimiter);
  const std::optional<char> decimal = decimal_by(columns, rows, delimiter);
  const std::int64_t sure = decimal == ',' ? all.commas : all.points;
  const std::int64_t changed =
      all.unsure_points + all.unsure_commas + (decimal == ',' ? all.points : all.commas);
  // What many rows show is no slip.
  const bool is_shown = std::ranges::any_of(columns, [&](const Votes& votes) {
    return votes.are_of_numbers(rows) && votes[decimal == ',' ? Vote::kComma : Vote::kPoint] >
                                             2 + static_cast<std::int64_t>(rows) / kUnsureOfSlip;
  });
  const bool has_commas_between = delimiter == ',' && columns.size() > 1;
  const bool has_other =
      decimal == ',' || !has_commas_between || all.commas + all.unsure_commas > 0;
  return has_other && !is_shown && changed >= std::max<std::int64_t>(sure, 1)
             ? std::optional(static_cast<std::size_t>(
                   sure + (all.unsure_points + all.unsure_commas) / kUnsureOfSlip))
             : std::nullopt;
}

std::string doubt_about_decimal(std::span<const Votes> columns, std::size_t rows, char delimiter) {
  const Tally all = tally_of(columns, rows, delimiter);
  const std::optional<char> decimal = decimal_by(columns, rows, delimiter);
  const std::int64_t sure = decimal == ',' ? all.commas : all.points;
  // One odd row has a slip in each of its columns, and a small file has few other rows.
  constexpr std::int64_t kUnsureOfRow = 3;
  const bool may_be_one_row = std::ranges::all_of(columns, [&](const Votes& votes) {
    return votes[decimal == ',' ? Vote::kComma : Vote::kPoint] <= 1;
  });
  const auto by_few = [&](std::int64_t unsure, const std::string& reading) {
    return unsure <= (may_be_one_row ? kUnsureOfRow : kUnsureOfSlip) * sure
               ? ""
               : std::to_string(unsure) + " numbers such as " + reading + ", since " +
                     std::to_string(sure) + (sure == 1 ? " other fits" : " others fit") +
                     " only a decimal " + (decimal == ',' ? "comma" : "point") +
                     "; if that is a slip, correct it";
  };
  if (decimal == ',' && delimiter != ';' && all.unsure_commas > all.unsure_points) {
    return by_few(all.unsure_commas, "1,234 are read as 1.234");
  }
  if (decimal == ',') {
    return by_few(all.unsure_points, "1.234 are read as 1234");
  }
  return decimal && delimiter == ';' ? by_few(all.unsure_commas, "1,234 are read as 1234") : "";
}

}  // namespace gradmill::table
