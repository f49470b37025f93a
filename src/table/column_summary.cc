#include "table/column_summary.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <optional>
#include <utility>

#include "table/date_text.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

constexpr std::uint64_t kFewRows = 20;  // Of which nothing follows for others.

/// Whether whole numbers name the rows. Of a sample of a table, only the column's name tells.
bool identifies_rows(const Column& column, const ValueCounts& counts) {
  const std::uint64_t rows = column.cells.size();
  if (10 * counts.numbers < 9 * rows || !has_whole_numbers(counts)) {
    return false;
  }
  const double first = counts.values.front().value.number();
  const double last = counts.values.back().value.number();
  const bool are_years = first >= 1500 && last <= 2100;
  return is_identifier_name(column.name) ||
         (rows >= kFewRows && counts.numbers == rows && !are_years &&
          last - first == static_cast<double>(rows - 1));
}

/// What people write for a number that they do not have. Among words it may mean something.
bool is_placeholder(std::string_view text) {
  const std::string word = in_lower_case(std::string(text));
  return word.find_first_not_of("-.*?:_") == std::string::npos || text == "None" || word == "na" ||
         word == "n.a." || word == "n.d." || word == "missing" || word == "unknown" ||
         word == "\u2013" || word == "\u2014";
}

/// Whether most rows have a value that hardly another one has.
bool is_mostly_unique(const ValueCounts& counts, std::uint64_t rows) {
  return counts.values.size() > kFewRows && 2 * counts.values.size() > rows - counts.gaps;
}

/// Whether texts are rather sentences, or names of several words, than codes.
bool has_words(const std::vector<std::string_view>& texts) {
  const auto has_blank = [](std::string_view text) { return text.find(' ') != text.npos; };
  return 2 * std::count_if(texts.begin(), texts.end(), has_blank) >
         static_cast<std::ptrdiff_t>(texts.size());
}

std::vector<ValueRows> commonest_of(const Column& column, const ValueCounts& counts) {
  constexpr std::size_t kShown = 10;
  std::vector<ValueCount> most;
  for (const ValueCount& one : counts.values) {
    most.insert(std::find_if(most.begin(),
                             most.end(),
                             [&](const ValueCount& other) { return other.rows < one.rows; }),
                one);
    most.resize(std::min(most.size(), kShown));
  }
  std::vector<ValueRows> commonest;
  commonest.reserve(most.size());
  for (const ValueCount& one : most) {
    commonest.push_back({column.in_words(one.value), one.rows});
  }
  return commonest;
}

/// Whether all values are dates, but for a few rows, or for one value among many that stands for a
/// gap. Several words in many rows, such as "open" and "cancelled", mean more than a gap would.
bool has_dates(const Column& column, const ValueCounts& counts) {
  const std::optional<std::string_view> format = date_format_of(texts_in(column, counts));
  if (!format || 20 * counts.numbers > counts.values.size()) {
    return false;
  }
  std::uint64_t strays = 0;
  std::uint64_t rows = 0;
  for (const ValueCount& one : counts.values) {
    if (!seconds_of(column.in_words(one.value), *format)) {
      ++strays;
      rows += one.rows;
    }
  }
  return (strays == 1 && counts.values.size() >= 20) || 10 * rows <= column.cells.size();
}

/// Their format, the first and the last date, and what is none.
void add_dates(const Column& column, const ValueCounts& counts, ColumnSummary& summary) {
  summary.date_format = date_format_of(texts_in(column, counts)).value_or("");
  std::optional<std::pair<double, double>> range;
  for (const ValueCount& one : counts.values) {
    const std::string text = column.in_words(one.value);
    const std::optional<double> seconds = seconds_of(text, summary.date_format);
    if (!seconds) {
      summary.gaps += one.rows;
      --summary.values;
      summary.stray = text;
      continue;
    }
    range = {std::min(*seconds, range ? range->first : *seconds),
             std::max(*seconds, range ? range->second : *seconds)};
    summary.least = *seconds == range->first ? text : summary.least;
    summary.largest = *seconds == range->second ? text : summary.largest;
  }
}

/// Whether the numbers from place `low` to `high` show what is usual in their column. Many
/// different ones do. A few must have a span, be no fewer than the other numbers, and stand in four
/// rows of five, since levels such as 0.001, 0.01 and 1 are no codes.
bool are_usual(const ValueCounts& counts, std::size_t low, std::size_t high) {
  if (counts.numbers >= kFewRows) {
    return true;
  }
  std::uint64_t rows = 0;
  std::uint64_t inside = 0;
  for (std::size_t n = 0; n < counts.numbers; ++n) {
    rows += counts.values[n].rows;
    inside += low <= n && n <= high ? counts.values[n].rows : 0;
  }
  return low < high && 2 * (high + 1 - low) >= counts.numbers && rows >= kFewRows &&
         5 * inside >= 4 * rows;
}

}  // namespace

Cell far_number(const ValueCounts& counts, double spans) {
  constexpr std::size_t kCodesMost = 3;  // At each end.
  const auto number = [&](std::size_t n) { return counts.values[n].value.number(); };
  for (std::size_t low = 0; low <= kCodesMost; ++low) {
    for (std::size_t top = 0; top <= kCodesMost && low + top < counts.numbers; ++top) {
      const std::size_t high = counts.numbers - 1 - top;
      if (!are_usual(counts, low, high)) {
        continue;
      }
      const double reach = spans * (number(high) - number(low));
      if (top > 0 && number(high + 1) - number(high) > reach) {
        return counts.values[high + 1].value;
      }
      if (low > 0 && number(low) - number(low - 1) > reach) {
        return counts.values[low - 1].value;
      }
    }
  }
  return {};
}

ValueOutline outline_of(const ValueCounts& counts) {
  constexpr double kSpansOfFarFeature = 100;  // Heavy tails, as of incomes, stay well below it.
  return {.values = counts.values.size(),
          .numbers = counts.numbers,
          .gaps = counts.gaps,
          .first = counts.values.empty() ? Cell() : counts.values.front().value,
          .last = counts.values.empty() ? Cell() : counts.values.back().value,
          .has_whole_numbers = has_whole_numbers(counts),
          .far = far_number(counts, kSpansOfFarFeature)};
}

bool is_identifier_name(const std::string& name) {
  const std::string word = in_lower_case(name);
  const bool is_camel_case = name.size() > 2 && name[name.size() - 3] >= 'a' &&
                             (name.ends_with("Id") || name.ends_with("ID"));
  return is_camel_case || word.substr(word.find_last_of("_ .-") + 1) == "id" || word == "row" ||
         word == "index" || word == "rowid" || word == "rownames" || word == "#" ||
         word == "unnamed: 0";
}

bool has_whole_numbers(const ValueCounts& counts) {
  const auto end = counts.values.begin() + static_cast<std::ptrdiff_t>(counts.numbers);
  return counts.numbers > 0 && std::all_of(counts.values.begin(), end, [](const ValueCount& one) {
           return one.value.number() == std::floor(one.value.number());
         });
}

bool has_measurements(const ValueCounts& counts) {
  constexpr std::uint64_t kCodesMost = 30;  // Chromosomes are 1 to 22, X and Y.
  if (counts.numbers == 0 || counts.numbers < 10 * (counts.values.size() - counts.numbers)) {
    return false;
  }
  std::uint64_t of_numbers = 0;
  std::uint64_t of_words = 0;
  for (std::size_t n = 0; n < counts.values.size(); ++n) {
    (n < counts.numbers ? of_numbers : of_words) += counts.values[n].rows;
  }
  // A word that is one code among others is not ten times rarer than these.
  const bool are_strays = of_words > 0 && 10 * of_words * counts.numbers <= of_numbers;
  return counts.numbers > kCodesMost || !has_whole_numbers(counts) || are_strays;
}

ColumnType type_of(const Column& column, const ValueCounts& counts) {
  const std::uint64_t rows = column.cells.size();
  if (counts.values.empty() || (counts.values.size() == 1 && counts.gaps == 0)) {
    return ColumnType::kConstant;
  }
  if (counts.numbers == counts.values.size()) {
    return identifies_rows(column, counts) ? ColumnType::kIdentifier : ColumnType::kNumber;
  }
  const std::vector<std::string_view> texts = texts_in(column, counts);
  if (has_dates(column, counts)) {
    return ColumnType::kDate;
  }
  if (has_measurements(counts) ||
      (counts.numbers > 2 && std::all_of(texts.begin(), texts.end(), is_placeholder))) {
    return ColumnType::kNumber;
  }
  if (is_mostly_unique(counts, rows) ||
      (is_identifier_name(column.name) && counts.values.size() == rows)) {
    return has_words(texts) ? ColumnType::kText : ColumnType::kIdentifier;
  }
  return ColumnType::kCategory;
}

ColumnSummary summary_of(const Column& column, const ValueCounts& counts, ColumnType type) {
  ColumnSummary summary = {.name = column.name,
                           .type = type,
                           .gaps = counts.gaps,
                           .values = counts.values.size(),
                           .least = {},
                           .largest = {},
                           .commonest = {}};
  if (counts.numbers > 0 &&
      (counts.numbers == counts.values.size() || type == ColumnType::kNumber)) {
    summary.least = column.in_words(counts.values.front().value);
    summary.largest = column.in_words(counts.values[counts.numbers - 1].value);
    summary.values = counts.numbers;
    if (counts.values.size() > counts.numbers) {
      summary.stray = column.in_words(counts.values.back().value);
    }
    for (std::size_t n = counts.numbers; n < counts.values.size(); ++n) {
      summary.gaps += counts.values[n].rows;
    }
  } else if (type == ColumnType::kDate) {
    add_dates(column, counts, summary);
  }
  if (summary.least.empty()) {
    summary.commonest = commonest_of(column, counts);
  }
  return summary;
}

}  // namespace gradmill::table
