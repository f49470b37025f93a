#include "table/read/csv/table_start.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "base/number.h"
#include "table/cell_text.h"
#include "table/column_names.h"
#include "table/date_text.h"

namespace gradmill::table {
namespace {

/// The most rows of metadata that may look like a table themselves.
constexpr std::size_t kMetadataRowsMax = 30;

/// Returns whether a field looks like a number, a limit, a quantity or a date, and not like a name.
bool is_value(const std::string& field) {
  constexpr std::ptrdiff_t kLettersMax = 4;
  const auto is_letter = [](char byte) { return (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z'; };
  if (std::ranges::none_of(field, is_digit)) {
    return false;
  }
  const std::string_view rest =
      std::string_view(field).substr(std::min(field.size(), field.find_first_not_of("<>=~ ")));
  const std::size_t space = rest.find(' ');
  const bool is_quantity =
      space != std::string_view::npos && space == rest.rfind(' ') && is_digit(rest[space - 1]);
  const bool is_reciprocal = rest.starts_with("1/") && rest.size() > 2 && is_letter(rest[2]);
  return is_numeric_field(field) ||
         (is_digit(rest.front()) && !is_reciprocal &&
          (is_quantity || std::ranges::count_if(rest, is_letter) <= kLettersMax)) ||
         parse_date(field, "%Y-%m-%d");
}

bool is_bracketed(const std::string& field) {
  return field.starts_with('[') || field.starts_with('(');
}

bool is_word(const std::string& field) {
  return !is_missing_marker(field) && !is_placeholder(field) && !is_value(field);
}

bool is_plain_word(const std::string& field) { return is_word(field) && !is_bracketed(field); }

std::size_t filled_fields(const Fields& row) {
  return row.size() - static_cast<std::size_t>(std::ranges::count(row, ""));
}

std::size_t distinct_fields(const Fields& row) {
  std::set<std::string_view> fields(row.begin(), row.end());
  fields.erase("");
  return fields.size();
}

/// Returns whether the values of `row` are years in order, which name the columns of many reports.
bool has_only_years(const Fields& row) {
  std::vector<int> years;
  for (const std::string& field : row | std::views::filter(is_value)) {
    if (years.emplace_back(parse_integer<int>(field).value_or(0)) <= 1800 || years.back() > 2100) {
      return false;
    }
  }
  const bool are_ascending = std::ranges::adjacent_find(years, std::greater_equal()) == years.end();
  const bool count_down =
      std::ranges::adjacent_find(years, [](int a, int b) { return a != b + 1; }) == years.end();
  return years.size() > 1 && (are_ascending || count_down) && !is_value(row.front());
}

/// Joins the rows of a header into one name per column. A group's name extends to its right.
Fields joined_names(std::span<const Fields> rows) {
  Fields names(rows.front().size());
  for (const Fields& row : rows) {
    std::string group;
    for (std::size_t k = 0; k < names.size(); ++k) {
      const bool is_extended = &row == rows.data() && row[k].empty() && !rows[1][k].empty();
      group = is_extended ? group : row[k];
      names[k] += (names[k].empty() || group.empty() ? "" : " ") + group;
    }
  }
  return names;
}

class StartFinder {
 public:
  StartFinder(std::string_view sample,
              const Dialect& dialect,
              std::size_t columns,
              std::span<const std::string> expected)
      : columns_(columns), expected_(expected), has_values_(columns), is_used_(columns) {
    for (std::string_view rest = sample; rows_.size() < 2 * kTitleRowsMax;) {
      const std::size_t blank = std::min(rest.size(), rest.find_first_not_of("\r\n"));
      starts_.back() += blank;
      Fields row = take_row(rest, dialect);
      if (row.empty()) {
        break;
      }
      follows_blank_.push_back(blank > 0 || (!rows_.empty() && filled_fields(rows_.back()) == 0));
      rows_.push_back(std::move(row));
      starts_.push_back(sample.size() - rest.size());
    }
    for (std::size_t k = 0; k < columns; ++k) {
      classify_column(k);
    }
  }

  [[nodiscard]] TableStart find() const {
    // A line such as "Site,Hill," could be a header too, so a fuller one takes precedence.
    const std::optional<std::size_t> earliest =
        find_header(/*skips_pairs=*/true).or_else([&] { return find_header(false); });
    const std::optional<std::size_t> header =
        find_header_below_metadata(earliest).or_else([&] { return earliest; }).or_else([&] {
          return find_row_below_titles();
        });
    if (!header || has_table_above(*header)) {
      return {};
    }
    std::size_t first = *header;
    std::size_t end = first + 1;
    if (rows_[first].size() == columns_) {
      constexpr std::size_t kHeaderRowsMax = 4;
      while (end < rows_.size() && end - first < kHeaderRowsMax && continues_header(end)) {
        ++end;
      }
      first -= first > 0 && !follows_blank_[first] && is_group_row(rows_[first - 1]) ? 1U : 0U;
    }
    if (end == rows_.size()) {
      return {};
    }
    const auto titles = std::span(rows_).first(first) | std::views::join;
    const auto title = std::ranges::find_if_not(titles, &std::string::empty);
    TableStart start = {starts_[first], title == titles.end() ? "" : *title};
    if (end - first > 1) {
      start.bytes = starts_[end];
      start.names = choose_names(std::span(rows_).subspan(first, end - first));
    }
    return start;
  }

 private:
  /// Judges a column by the later half of the rows, which is below any header.
  void classify_column(std::size_t k) {
    std::size_t present = 0;
    std::size_t values = 0;
    for (const Fields& row : std::span(rows_).subspan(rows_.size() / 2)) {
      if (row.size() == columns_ && !is_missing_marker(row[k])) {
        ++present;
        values += is_value(row[k]) ? 1U : 0U;
      }
    }
    is_used_[k] = present > 0;
    has_values_[k] = values > 0 && 2 * values >= present;
    used_columns_ += is_used_[k] ? 1U : 0U;
    valued_columns_ += has_values_[k] ? 1U : 0U;
  }

  /// Counts the fields of a full-width row that `match`, in the columns that hold values.
  [[nodiscard]] std::size_t count_above_values(const Fields& row, const auto& match) const {
    std::size_t count = 0;
    for (std::size_t k = 0; k < columns_; ++k) {
      count += has_values_[k] && match(row[k]) ? 1U : 0U;
    }
    return count;
  }

  /// Returns whether a word of row `n` is also in its column further down, in another kind of row.
  [[nodiscard]] bool has_recurring_word(std::size_t n) const {
    const Fields& words = rows_[n];
    return std::ranges::any_of(std::span(rows_).subspan(n + 1), [&](const Fields& row) {
      return row.size() == columns_ && row != words &&
             std::ranges::any_of(std::views::iota(0UZ, columns_), [&](std::size_t k) {
               return row[k] == words[k] && is_word(row[k]);
             });
    });
  }

  [[nodiscard]] bool is_header(std::size_t n) const {
    const Fields& row = rows_[n];
    const bool has_key_below = n + 1 < rows_.size() && rows_[n + 1][0].ends_with(':');
    if (row.size() > 1 && row[0].ends_with(':') && !row[1].ends_with(':') &&
        (has_key_below || filled_fields(row) < used_columns_)) {
      return false;
    }
    if (row.size() + 1 == columns_) {  // The rows have a name, or end with a delimiter.
      return std::ranges::all_of(row, is_word) && n + 1 < rows_.size() &&
             rows_[n + 1].size() == columns_ && !is_header(n + 1);
    }
    if (row.size() != columns_ || 3 * filled_fields(row) < 2 * used_columns_) {
      return false;
    }
    if (count_expected_names(row, expected_) > 1 || has_only_years(row)) {
      return true;
    }
    if (valued_columns_ == 0) {
      return distinct_fields(row) == filled_fields(row) && !has_recurring_word(n) &&
             n + 2 < rows_.size();
    }
    return count_above_values(row, is_value) == 0 &&
           3 * count_above_values(row, is_word) >= 2 * valued_columns_ - 1;
  }

  /// Returns whether a row is a word and at most one more field, in a wider table.
  [[nodiscard]] bool is_pair(const Fields& row) const {
    const std::size_t filled = filled_fields(row);
    return filled <= 2 && filled < used_columns_ && (filled == 0 || is_word(row.front()));
  }

  [[nodiscard]] bool may_precede_header(const Fields& row) const {
    return row.size() != columns_ || is_pair(row) || row.front().ends_with(':') ||
           (valued_columns_ > 0 && count_above_values(row, is_value) == 0);
  }

  [[nodiscard]] std::optional<std::size_t> find_header(bool skips_pairs) const {
    for (std::size_t n = 0; n < std::min(rows_.size(), kTitleRowsMax + 1); ++n) {
      if (!(skips_pairs && is_pair(rows_[n])) && is_header(n)) {
        return n;
      }
      if (!may_precede_header(rows_[n])) {
        break;
      }
    }
    return std::nullopt;
  }

  /// Returns a later row than the `earliest` header, if the rows above it are names and values.
  [[nodiscard]] std::optional<std::size_t> find_header_below_metadata(
      std::optional<std::size_t> earliest) const {
    const Fields none;
    const Fields& rival = earliest ? rows_[*earliest] : none;
    const std::size_t known = std::max<std::size_t>(1, count_expected_names(rival, expected_));
    bool has_value_above = false;
    bool has_data_above = false;
    for (std::size_t n = 1; n + 1 < rows_.size() && n <= kMetadataRowsMax; ++n) {
      const Fields& above = rows_[n - 1];
      has_value_above = has_value_above || std::ranges::any_of(above, is_value);
      has_data_above = has_data_above || (above.size() == columns_ && filled_fields(above) > 0 &&
                                          count_above_values(above, is_word) == 0);
      const Fields& row = rows_[n];
      if (n <= earliest.value_or(0) || row.size() != columns_ ||
          std::ranges::any_of(row, [&](const std::string& name) {
            return !name.empty() && std::ranges::contains(rival, name);
          })) {
        continue;
      }
      if (count_expected_names(row, expected_) > known) {
        return n;
      }
      const bool stands_apart = follows_blank_[n]
                                    ? !follows_blank_[n + 1]
                                    : has_value_above && !has_data_above && valued_columns_ > 1;
      if (stands_apart && known == 1 && 2 * n < rows_.size() && valued_columns_ > 0 &&
          count_above_values(row, is_plain_word) == valued_columns_ &&
          distinct_fields(row) >= used_columns_ && !has_recurring_word(n)) {
        return n;
      }
    }
    return std::nullopt;
  }

  /// Returns the row below titles of one field, if it may be a header with names such as 2024-01.
  [[nodiscard]] std::optional<std::size_t> find_row_below_titles() const {
    const auto is_title = [&](const Fields& row) {
      const std::size_t filled = filled_fields(row);
      return filled == 0 || (is_word(row.front()) && filled + 1 < columns_ &&
                             (filled == 1 || row.size() + 1 < columns_));
    };
    const auto n =
        static_cast<std::size_t>(std::ranges::find_if_not(rows_, is_title) - rows_.begin());
    const bool is_found = n > 0 && n + 1 < rows_.size() && rows_[n].size() == columns_ &&
                          std::ranges::none_of(rows_[n], is_numeric_field) &&
                          3 * filled_fields(rows_[n]) >= 2 * used_columns_ &&
                          std::ranges::any_of(rows_[n + 1], is_numeric_field);
    return is_found ? std::optional(n) : std::nullopt;
  }

  /// Returns whether the rows above row `header` have data, as in a log that has gained a column.
  [[nodiscard]] bool has_table_above(std::size_t header) const {
    const auto is_name = [&](const std::string& field) {
      return !field.empty() && std::ranges::contains(rows_[header], field);
    };
    for (std::size_t n = 1; n < header; ++n) {
      const Fields& above = rows_[n - 1];
      const Fields& row = rows_[n];
      if (filled_fields(row) > 1 && row.size() == above.size() &&
          (std::ranges::all_of(above, is_name) || (is_value(above[0]) && is_value(row[0])))) {
        return true;
      }
    }
    return false;
  }

  /// Returns whether row `n` has further names, descriptions or units. A row that could be data
  /// with a few faults is data.
  [[nodiscard]] bool continues_header(std::size_t n) const {
    const Fields& row = rows_[n];
    if (row.size() != columns_ || row == rows_[n - 1] || count_above_values(row, is_value) > 0 ||
        has_recurring_word(n)) {
      return false;
    }
    const std::size_t words = count_above_values(row, is_word);
    if (words == 0) {  // pandas writes the name of the index below names of several levels.
      return n > 1 && valued_columns_ > 1 && filled_fields(row) == 1 && is_word(row.front()) &&
             rows_[n - 1].front().empty();
    }
    const std::size_t plain = count_above_values(row, is_plain_word);
    if (std::cmp_greater(std::ranges::count_if(row, is_plain_word), plain)) {
      constexpr std::size_t kDescriptionsMin =
          3;  // Its words in the columns of text prove nothing.
      return plain >= kDescriptionsMin && distinct_fields(row) > kDescriptionsMin;
    }
    return std::ranges::none_of(row, is_value) &&
           (words < used_columns_ || plain < words || distinct_fields(row) > 1);
  }

  /// Returns whether a row above the header names groups of its columns.
  [[nodiscard]] bool is_group_row(const Fields& row) const {
    return row.size() == columns_ && count_above_values(row, is_value) == 0 &&
           !row.front().ends_with(':') &&
           std::ranges::any_of(std::span(row).subspan(std::min<std::size_t>(2, columns_)), is_word);
  }

  /// Returns the names that a model expects, or else the first row that names every column apart.
  [[nodiscard]] Fields choose_names(std::span<const Fields> rows) const {
    std::vector<Fields> candidates(rows.begin(), rows.end());
    candidates.push_back(joined_names(rows));
    const auto rank = [&](const Fields& names) {
      const std::size_t unnamed_first = names.front().empty() ? 1 : 0;
      return std::pair(count_expected_names(names, expected_),
                       std::min(used_columns_, distinct_fields(names) + unnamed_first));
    };
    return *std::ranges::max_element(candidates, {}, rank);
  }

  std::size_t columns_;
  std::span<const std::string> expected_;
  std::vector<Fields> rows_;
  std::vector<std::size_t> starts_ = {0};  // Of each row, and the end of the last.
  std::vector<bool> follows_blank_;
  std::vector<bool> has_values_;
  std::vector<bool> is_used_;  // Whether a column is not empty.
  std::size_t valued_columns_ = 0;
  std::size_t used_columns_ = 0;
};

/// Returns whether a sample starts with a full row, and then has only rows of values. This spares
/// most files the search.
bool has_usual_start(std::string_view sample, const Dialect& dialect, std::size_t columns) {
  const Fields first = take_row(sample, dialect);
  if (columns <= 2 || filled_fields(first) != columns || first.front().ends_with(':')) {
    return false;
  }
  for (std::size_t n = 1; n <= kMetadataRowsMax && !sample.empty(); ++n) {
    const bool is_blank = sample.starts_with('\n') || sample.starts_with('\r');
    const Fields row = take_row(sample, dialect);
    if (!row.empty() &&
        (is_blank || row.size() != columns || std::ranges::none_of(row, is_value))) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::size_t count_expected_names(Fields fields, std::span<const std::string> expected) {
  std::erase_if(fields,
                [](const std::string& field) { return field.empty() || is_numeric_field(field); });
  if (fields.empty() || expected.empty()) {
    return 0;
  }
  const std::set<std::string_view> known(expected.begin(), expected.end());
  return static_cast<std::size_t>(
      std::ranges::count_if(match_names(std::move(fields), expected),
                            [&](const std::string& name) { return known.contains(name); }));
}

TableStart find_table_start(std::string_view sample,
                            const Dialect& dialect,
                            std::size_t columns,
                            std::span<const std::string> expected) {
  return columns < 2 || has_usual_start(sample, dialect, columns)
             ? TableStart()
             : StartFinder(sample, dialect, columns, expected).find();
}

}  // namespace gradmill::table
