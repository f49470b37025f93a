#include "table/profile/column_summary.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <cstddef>
#include <optional>
#include <set>
#include <utility>

#include "base/number_text.h"
#include "table/cell_text.h"
#include "table/date_text.h"
#include "table/text_input.h"
#include "table/words.h"

namespace gradmill::table {
namespace {

constexpr std::uint64_t kFewRows = 20;  // Smaller samples are too small for these heuristics.

/// Returns whether an integer column is a row ID. In a sample of a larger table the IDs are not
/// consecutive, so only the column name can reveal them.
bool identifies_rows(const Column& column, const ValueCounts& counts) {
  const std::uint64_t rows = column.cells.size();
  if (10 * counts.numbers < 9 * rows || !has_only_integers(counts)) {
    return false;
  }
  const double first = counts.values.front().value.number();
  const double last = counts.values.back().value.number();
  const bool are_years = first >= 1500 && last <= 2100;
  return is_identifier_name(column.name) ||
         (rows >= kFewRows && counts.numbers == rows && !are_years &&
          last - first == static_cast<double>(rows - 1));
}

/// Returns whether the number of distinct values exceeds half the non-missing rows.
bool is_mostly_unique(const ValueCounts& counts, std::uint64_t rows) {
  return counts.values.size() > kFewRows && 2 * counts.values.size() > rows - counts.missing;
}

/// Returns whether most strings have several words, which suggests free text rather than IDs.
bool looks_like_free_text(const std::vector<std::string_view>& texts) {
  const auto has_words = [](std::string_view text) {
    return text.find(' ') != text.npos || is_unspaced_text(text, 1);
  };
  return 2 * std::count_if(texts.begin(), texts.end(), has_words) >
         static_cast<std::ptrdiff_t>(texts.size());
}

std::vector<ValueFrequency> most_frequent_values(const Column& column, const ValueCounts& counts) {
  constexpr std::size_t kShown = 10;
  std::vector<ValueCount> most;
  for (const ValueCount& entry : counts.values) {
    most.insert(std::find_if(most.begin(),
                             most.end(),
                             [&](const ValueCount& other) { return other.rows < entry.rows; }),
                entry);
    most.resize(std::min(most.size(), kShown));
  }
  std::vector<ValueFrequency> most_frequent;
  most_frequent.reserve(most.size());
  for (const ValueCount& entry : most) {
    most_frequent.push_back({column.format_cell(entry.value), entry.rows});
  }
  return most_frequent;
}

/// Returns the format of a column of dates, tolerating a few invalid rows or one placeholder value.
/// Several frequent non-dates, such as "open" and "cancelled", make it categorical instead, because
/// treating them all as missing would lose information.
std::optional<std::string> find_date_format(const Column& column, const ValueCounts& counts) {
  const std::optional<std::string> format =
      detect_date_format(distinct_text_prefixes(column, counts));
  if (!format || 20 * counts.numbers > counts.values.size()) {
    return std::nullopt;
  }
  std::uint64_t invalid_values = 0;
  std::uint64_t rows = 0;
  for (const ValueCount& entry : counts.values) {
    if (!parse_date(column.format_cell(entry.value), *format)) {
      ++invalid_values;
      rows += entry.rows;
    }
  }
  const bool are_few =
      (invalid_values == 1 && counts.values.size() >= 20) || 10 * rows <= column.cells.size();
  return are_few ? format : std::nullopt;
}

/// Returns whether all values are numbers such as 20220917.
bool has_basic_dates(const ValueCounts& counts) {
  return std::ranges::all_of(counts.values, [](const ValueCount& entry) {
    return entry.value.is_number() && is_basic_date(entry.value.number());
  });
}

/// Sets the date format and range in `summary`, counting unparsable values as missing.
void add_dates(const Column& column, const ValueCounts& counts, ColumnSummary& summary) {
  if (summary.date_format.empty()) {
    summary.date_format =
        has_basic_dates(counts)
            ? std::string(kBasicDateFormat)
            : detect_date_format(distinct_text_prefixes(column, counts)).value_or("");
  }
  std::optional<std::pair<double, double>> range;
  for (const ValueCount& entry : counts.values) {
    const std::string text = column.format_cell(entry.value);
    const auto seconds = parse_date(text, summary.date_format).transform(&DateTime::instant);
    if (!seconds) {
      summary.missing += entry.rows;
      --summary.values;
      summary.invalid_example = text;
      continue;
    }
    range = {std::min(*seconds, range ? range->first : *seconds),
             std::max(*seconds, range ? range->second : *seconds)};
    summary.minimum = *seconds == range->first ? text : summary.minimum;
    summary.maximum = *seconds == range->second ? text : summary.maximum;
  }
}

/// Returns whether the distinct numbers with indices [low, high] represent the column's normal
/// range. If the column has few distinct numbers, the range must contain at least half of them and
/// 80% of the rows, so that levels such as 0.001, 0.01 and 1 are not mistaken for outliers.
bool is_typical_range(const ValueCounts& counts, std::size_t low, std::size_t high) {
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

/// See ValueStats::marker.
Cell find_marker(const ValueCounts& counts) {
  if (counts.numbers < kFewRows) {
    return {};
  }
  const std::span<const ValueCount> numbers = std::span(counts.values).first(counts.numbers);
  std::uint64_t rows = 0;
  for (const ValueCount& entry : numbers) {
    rows += entry.rows;
  }
  const double low = numbers[1].value.number();
  const double high = numbers[numbers.size() - 2].value.number();
  const auto stands_apart = [&](const ValueCount& entry, double gap) {
    return entry.rows >= 5 && 100 * entry.rows >= rows && 4 * gap > high - low;
  };
  if (const double least = numbers.front().value.number();
      least < 0 && stands_apart(numbers.front(), low - least)) {
    return numbers.front().value;
  }
  const double largest = numbers.back().value.number();
  return number_text(largest).find_first_not_of("9.") == std::string::npos &&
                 stands_apart(numbers.back(), largest - high)
             ? numbers.back().value
             : Cell();
}

}  // namespace

Cell find_outlier(const ValueCounts& counts, double spans) {
  constexpr std::size_t kMaxCodes = 3;  // Outlier candidates at each end of the range.
  const auto number = [&](std::size_t n) { return counts.values[n].value.number(); };
  for (std::size_t low = 0; low <= kMaxCodes; ++low) {
    for (std::size_t top = 0; top <= kMaxCodes && low + top < counts.numbers; ++top) {
      const std::size_t high = counts.numbers - 1 - top;
      if (!is_typical_range(counts, low, high)) {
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

ValueStats compute_value_stats(const ValueCounts& counts) {
  constexpr double kOutlierRanges = 100;  // Well above heavy-tailed data such as incomes.
  return {.values = counts.values.size(),
          .numbers = counts.numbers,
          .missing = counts.missing,
          .first = counts.values.empty() ? Cell() : counts.values.front().value,
          .last = counts.values.empty() ? Cell() : counts.values.back().value,
          .has_only_integers = has_only_integers(counts),
          .outlier = find_outlier(counts, kOutlierRanges),
          .marker = find_marker(counts)};
}

bool is_identifier_name(const std::string& name) {
  const std::string word = to_lower_ascii(name);
  const bool is_camel_case = name.size() > 2 && name[name.size() - 3] >= 'a' &&
                             (name.ends_with("Id") || name.ends_with("ID"));
  return is_camel_case || word.substr(word.find_last_of("_ .-") + 1) == "id" || word == "row" ||
         word == "index" || word == "rowid" || word == "rownames" || word == "#" ||
         word == "unnamed: 0";
}

bool has_only_integers(const ValueCounts& counts) {
  const auto end = counts.values.begin() + static_cast<std::ptrdiff_t>(counts.numbers);
  return counts.numbers > 0 && std::all_of(counts.values.begin(), end, [](const ValueCount& entry) {
           return entry.value.number() == std::floor(entry.value.number());
         });
}

bool has_measurements(const ValueCounts& counts) {
  constexpr std::uint64_t kMaxCodes = 30;  // Chromosomes are 1 to 22, X and Y.
  if (counts.numbers == 0 || counts.numbers < 10 * (counts.values.size() - counts.numbers)) {
    return false;
  }
  std::uint64_t numeric_rows = 0;
  std::uint64_t text_rows = 0;
  for (std::size_t n = 0; n < counts.values.size(); ++n) {
    (n < counts.numbers ? numeric_rows : text_rows) += counts.values[n].rows;
  }
  // A string that is a real category code would not be ten times rarer than the average number.
  const bool are_typos = text_rows > 0 && 10 * text_rows * counts.numbers <= numeric_rows;
  return counts.numbers > kMaxCodes || !has_only_integers(counts) || are_typos;
}

bool has_sentences(const Column& column, const ValueCounts& counts) {
  const auto is_sentence = [](std::string_view text) {
    return std::ranges::count(text, ' ') >= 2 || is_unspaced_text(text, 8);
  };
  return 2 * std::ranges::count_if(distinct_text_prefixes(column, counts), is_sentence) >
         std::ssize(counts.values);
}

namespace {

/// Returns whether integers are mixed with codes such as 47585A and 84913B. Their letters vary,
/// unlike a stray unit, and later rows will have further ones.
bool has_lettered_codes(const ValueCounts& counts, std::span<const std::string_view> texts) {
  constexpr std::size_t kLetteringsMin = 4;
  std::set<std::string> letterings;
  for (const std::string_view text : texts) {
    std::string letters(text);
    if (std::erase_if(letters, is_digit) >= 3 && !letters.empty() &&
        std::ranges::all_of(letters, [](unsigned char c) { return std::isalpha(c) != 0; })) {
      letterings.insert(std::move(letters));
    }
  }
  return letterings.size() >= kLetteringsMin && has_only_integers(counts);
}

}  // namespace

InferredType infer_column_type(const Column& column, const ValueCounts& counts) {
  const std::uint64_t rows = column.cells.size();
  if (counts.values.empty() || (counts.values.size() == 1 && counts.missing == 0)) {
    return {ColumnType::kConstant};
  }
  if (has_basic_dates(counts) && !is_identifier_name(column.name)) {
    return {ColumnType::kDate, std::string(kBasicDateFormat)};
  }
  if (counts.numbers == counts.values.size()) {
    return {identifies_rows(column, counts) ? ColumnType::kIdentifier : ColumnType::kNumber};
  }
  const std::vector<std::string_view> texts = distinct_text_prefixes(column, counts);
  if (const std::optional<std::string> format = find_date_format(column, counts)) {
    return {ColumnType::kDate, *format};
  }
  if ((has_measurements(counts) && !has_lettered_codes(counts, texts)) ||
      (counts.numbers > 2 && std::all_of(texts.begin(), texts.end(), is_placeholder))) {
    return {ColumnType::kNumber};
  }
  if (is_mostly_unique(counts, rows) ||
      (is_identifier_name(column.name) && counts.values.size() == rows)) {
    return {looks_like_free_text(texts) ? ColumnType::kText : ColumnType::kIdentifier};
  }
  return {ColumnType::kCategory};
}

ColumnSummary summarize_column(const Column& column,
                               const ValueCounts& counts,
                               ColumnType type,
                               const std::string& date_format) {
  ColumnSummary summary = {.name = column.name,
                           .type = type,
                           .missing = counts.missing,
                           .values = counts.values.size(),
                           .minimum = {},
                           .maximum = {},
                           .most_frequent = {},
                           .date_format = date_format};
  if (counts.numbers > 0 && type != ColumnType::kDate &&
      (counts.numbers == counts.values.size() || type == ColumnType::kNumber)) {
    summary.minimum = column.format_cell(counts.values.front().value);
    summary.maximum = column.format_cell(counts.values[counts.numbers - 1].value);
    summary.values = counts.numbers;
    if (counts.values.size() > counts.numbers) {
      summary.invalid_example = column.format_cell(counts.values.back().value);
    }
    for (std::size_t n = counts.numbers; n < counts.values.size(); ++n) {
      summary.missing += counts.values[n].rows;
    }
  } else if (type == ColumnType::kDate) {
    add_dates(column, counts, summary);
  }
  if (summary.minimum.empty()) {
    summary.most_frequent = most_frequent_values(column, counts);
  }
  return summary;
}

}  // namespace gradmill::table
