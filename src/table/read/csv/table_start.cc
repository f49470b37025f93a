#include "table/read/csv/table_start.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <vector>

#include "base/number.h"
#include "table/cell_text.h"
#include "table/column_names.h"

namespace gradmill::table {
namespace {

/// Returns whether a field looks like a number, a quantity or a date, and not like a name.
bool is_value(const std::string& field) {
  constexpr std::ptrdiff_t kLettersMax = 4;
  const auto is_letter = [](char byte) { return (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z'; };
  return is_numeric_field(field) || (!field.empty() && is_digit(field.front()) &&
                                     std::ranges::count_if(field, is_letter) <= kLettersMax);
}

bool is_word(const std::string& field) {
  return !is_missing_marker(field) && !is_placeholder(field) && !is_value(field);
}

std::size_t filled_fields(const Fields& row) {
  return row.size() - static_cast<std::size_t>(std::ranges::count(row, ""));
}

std::size_t distinct_fields(const Fields& row) {
  std::set<std::string_view> fields(row.begin(), row.end());
  fields.erase("");
  return fields.size();
}

/// Returns whether the values of `row` are ascending years, which name the columns of many reports.
bool has_only_years(const Fields& row) {
  int last = 1800;
  std::size_t years = 0;
  for (const std::string& field : row | std::views::filter(is_value)) {
    const int year = parse_integer<int>(field).value_or(0);
    if (year <= std::exchange(last, year) || year > 2100) {
      return false;
    }
    ++years;
  }
  return years > 1 && !is_value(row.front());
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
      Fields row = take_row(rest, dialect);
      if (row.empty()) {
        break;
      }
      rows_.push_back(std::move(row));
      starts_.push_back(sample.size() - rest.size());
    }
    for (std::size_t k = 0; k < columns; ++k) {
      classify_column(k);
    }
  }

  [[nodiscard]] TableStart find() const {
    // A line such as "Site,Hill," could be a header too, so a fuller one takes precedence.
    const std::optional<std::size_t> header =
        find_header(/*skips_pairs=*/true).or_else([&] { return find_header(false); });
    if (!header) {
      return {};
    }
    std::size_t first = *header;
    std::size_t end = first + 1;
    if (rows_[first].size() == columns_) {
      constexpr std::size_t kHeaderRowsMax = 4;
      while (end < rows_.size() && end - first < kHeaderRowsMax && continues_header(end)) {
        ++end;
      }
      first -= first > 0 && is_group_row(rows_[first - 1]) ? 1U : 0U;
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
    if (row.size() > 1 && row[0].ends_with(':') && !row[1].ends_with(':')) {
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

  /// Returns whether row `n` has further names, descriptions or units. One word where a value
  /// belongs may be a fault of the first data row.
  [[nodiscard]] bool continues_header(std::size_t n) const {
    const Fields& row = rows_[n];
    if (row.size() != columns_ || row == rows_[n - 1] || count_above_values(row, is_value) > 0 ||
        has_recurring_word(n)) {
      return false;
    }
    const std::size_t words = count_above_values(row, is_word);
    const auto is_unit = [](const std::string& field) {
      return field.starts_with('[') || field.starts_with('(');
    };
    if (words == 0) {  // pandas writes the name of the index below names of several levels.
      return n > 1 && valued_columns_ > 1 && filled_fields(row) == 1 && is_word(row.front()) &&
             rows_[n - 1].front().empty();
    }
    const bool has_only_value_names = words == filled_fields(row) && words < used_columns_;
    return (words > 1 && distinct_fields(row) > 1) || has_only_value_names ||
           count_above_values(row, is_unit) > 0;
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
  std::vector<bool> has_values_;
  std::vector<bool> is_used_;  // Whether a column is not empty.
  std::size_t valued_columns_ = 0;
  std::size_t used_columns_ = 0;
};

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
  const std::vector<Fields> first = first_rows(sample, dialect, 2);
  const bool is_usual = first.size() == 2 && columns > 2 && filled_fields(first[0]) == columns &&
                        first[1].size() == columns && std::ranges::any_of(first[1], is_value) &&
                        !first[0].front().ends_with(':');
  return is_usual || columns < 2 ? TableStart()
                                 : StartFinder(sample, dialect, columns, expected).find();
}

}  // namespace gradmill::table
