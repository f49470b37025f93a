#include "table/read/source/names.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/number.h"
#include "table/cell_text.h"
#include "table/column_names.h"
#include "table/unicode.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kLongSeries = 6;  // This many numbers are unlikely to ascend by chance.

/// Returns the ascending indices of all rows equal to the first row, including row 0.
std::vector<std::size_t> copies_of_first_row(const Table& table) {
  std::vector<std::size_t> copies;
  const std::size_t rows = table.rows();
  for (std::size_t row = 0; row < rows; ++row) {
    const auto is_same = [row](const Column& column) {
      return column.cells[row] == column.cells[0];
    };
    if (is_same(table.columns.front()) &&
        std::all_of(table.columns.begin(), table.columns.end(), is_same)) {
      copies.push_back(row);
    }
  }
  return copies;
}

std::vector<double> numbers_of_row(const Table& table, std::size_t row) {
  std::vector<double> numbers;
  for (const Column& column : table.columns) {
    if (column.cells[row].is_number()) {
      numbers.push_back(column.cells[row].number());
    }
  }
  return numbers;
}

bool ascends(const std::vector<double>& numbers) {
  return numbers.size() > 1 &&
         std::adjacent_find(numbers.begin(), numbers.end(), std::greater_equal()) == numbers.end();
}

/// Counts columns by how their first cell compares with the rest of the column.
struct FirstCells {
  std::size_t texts = 0;
  std::size_t above_numbers = 0;  ///< The first cell is a unique string in a mostly numeric column.
  std::size_t repeated = 0;       ///< The first cell recurs in a row that differs from row 0.
  std::size_t outliers = 0;       ///< The first cell is a number that few other cells are close to.
};

FirstCells classify_first_cells(const Table& table, std::size_t copies) {
  FirstCells all;
  for (const Column& column : table.columns) {
    const Cell first = column.cells[0];
    const Cells others = column.cells.without_numbers();
    const Cells& alike = first.is_number() ? column.cells : others;
    const auto same = static_cast<std::size_t>(std::count(alike.begin(), alike.end(), first));
    const std::size_t texts =
        others.size() - static_cast<std::size_t>(std::count(others.begin(), others.end(), Cell()));
    const std::size_t numbers = column.cells.size() - others.size();
    const auto is_near = [first](Cell cell) {
      return std::abs(cell.number() - first.number()) < 0.05 * first.number();
    };
    all.texts += first.is_text() ? 1 : 0;
    all.above_numbers += first.is_text() && same == copies && numbers > texts - same ? 1 : 0;
    all.repeated += !first.is_missing() && same > copies ? 1 : 0;
    if (first.is_number()) {
      const auto near = std::count_if(++column.cells.begin(), column.cells.end(), is_near);
      all.outliers += 10 * static_cast<std::size_t>(near) < numbers ? 1 : 0;
    }
  }
  return all;
}

/// Returns whether most rows ascend from left to right, like windows of a growing time series.
bool most_rows_ascend(const Table& table) {
  std::size_t count = 0;
  for (std::size_t row = 1; row < table.rows(); ++row) {
    count += ascends(numbers_of_row(table, row)) ? 1 : 0;
  }
  return 2 * count >= table.rows();
}

/// Rates a first row of ascending numbers as a header: pandas' default 0, 1, 2, years or
/// wavelengths.
HeaderEvidence evidence_of_series(const std::vector<double>& numbers,
                                  const FirstCells& first,
                                  const Table& table) {
  const double step = numbers[1] - numbers[0];
  const bool is_even = std::adjacent_find(numbers.begin(), numbers.end(), [&](double a, double b) {
                         return b - a != step;
                       }) == numbers.end();
  const bool are_years = std::all_of(numbers.begin(), numbers.end(), [](double number) {
    return number >= 1800 && number <= 2100 && number == std::floor(number);
  });
  if (are_years && numbers.size() + first.texts > 2 && first.outliers == numbers.size()) {
    return HeaderEvidence::kStrong;
  }
  if (numbers.size() >= kLongSeries && (is_even || first.above_numbers > 0) &&
      !most_rows_ascend(table)) {
    return HeaderEvidence::kStrong;
  }
  const bool counts = is_even && step == 1 && (numbers[0] == 0 || numbers[0] == 1);
  if (counts && first.above_numbers > 0) {
    return HeaderEvidence::kStrong;
  }
  return counts && numbers.size() > 2 && 2 * first.repeated < table.columns.size() &&
                 (numbers[0] == 0 || !most_rows_ascend(table))
             ? HeaderEvidence::kWeak
             : HeaderEvidence::kNone;
}

/// Returns the fields of the first row that could be column names. They do not start like a number,
/// and occur in their column only in the `copies` rows that equal the first row.
Fields name_like_fields(const Table& table, const Fields& first_row, std::size_t copies) {
  constexpr std::string_view kSigns = "<>=~+-.?0123456789";
  Fields words;
  for (std::size_t n = 0; n < std::min(first_row.size(), table.columns.size()); ++n) {
    const Cells& cells = table.columns[n].cells;
    if (cells[0].is_text() && first_row[n].find_first_of(kSigns) != 0 &&
        std::cmp_equal(std::count(cells.begin(), cells.end(), cells[0]), copies)) {
      words.push_back(first_row[n]);
    }
  }
  return words;
}

/// Returns whether a first row with text above numeric columns is more likely data with error
/// markers ("err", "<0.1") than a header. That is the case if its name-like fields are absent or
/// repetitive, or if it has a number and no more names than numbers. A series such as
/// years always counts as a header.
bool looks_like_data_row(const Table& table, const Fields& first_row) {
  const std::size_t copies = copies_of_first_row(table).size();
  const std::vector<double> numbers = numbers_of_row(table, 0);
  if (table.rows() > 1 && ascends(numbers) &&
      evidence_of_series(numbers, classify_first_cells(table, copies), table) !=
          HeaderEvidence::kNone) {
    return false;
  }
  const Fields words = name_like_fields(table, first_row, copies);
  return 3 * std::set(words.begin(), words.end()).size() <= 2 * words.size() ||
         words.size() <= numbers.size();
}

/// Returns whether the non-empty fields of `row` are two or more of `names`, as in a header without
/// the label column. Numeric names could be data, so an all-numeric row needs at least three, in
/// the expected order, and must not simply count up from 0 or 1.
bool is_subset_of_names(const Fields& row, std::span<const std::string> names) {
  std::map<std::string_view, std::size_t> unused;
  for (std::size_t index = 0; index < names.size(); ++index) {
    unused.emplace(names[index], index);
  }
  std::vector<std::size_t> positions;
  bool has_word = false;
  bool counts = true;
  for (const std::string& field : row) {
    if (field.empty()) {
      continue;
    }
    const auto name = unused.extract(field);
    if (name.empty()) {
      return false;
    }
    has_word = has_word || !is_numeric_field(field);
    counts = counts && (field == std::to_string(positions.size()) ||
                        field == std::to_string(positions.size() + 1));
    positions.push_back(name.mapped());
  }
  return has_word ? positions.size() > 1
                  : positions.size() > 2 && std::ranges::is_sorted(positions) && !counts;
}

}  // namespace

std::string columns_text(std::size_t columns) {
  return std::to_string(columns) + (columns == 1 ? " column" : " columns");
}

std::vector<Column> numbered_columns(std::size_t count, const std::string& file) {
  if (count > kColumnsMax) {
    throw invalid_input(file + ": has more than " + columns_text(kColumnsMax) +
                        "; check whether the table is transposed");
  }
  std::vector<Column> columns(count);
  for (std::size_t n = 0; n < count; ++n) {
    columns[n].name = std::to_string(n + 1);
  }
  return columns;
}

void set_names(Table& table, const Fields& names) {
  std::set<std::string> taken;
  for (const std::string& name : names) {
    taken.insert(normalized_text(name));
  }
  std::map<std::string, std::size_t> repeats;
  bool is_reported = false;
  for (std::size_t n = 0; n < names.size(); ++n) {
    std::string name = normalized_text(names[n]);
    if (name.empty()) {
      name = n == 0 ? "row" : std::to_string(n + 1);
      while (taken.contains(name)) {
        name += '_';
      }
    } else if (const auto [entry, is_first] = repeats.try_emplace(name); !is_first) {
      do {
        name = fmt::format("{}.{}", entry->first, ++entry->second);
      } while (!taken.insert(name).second);
      if (!std::exchange(is_reported, true)) {
        table.notes.push_back({.code = "repeated_column_name",
                               .column = name,
                               .message = fmt::format(
                                   "repeated column names are numbered: the second {} is called {}",
                                   formats::in_quotes(entry->first),
                                   formats::in_quotes(name))});
      }
    }
    table.columns[n].name = std::move(name);
  }
  table.has_header = true;
}

HeaderEvidence header_evidence(const Table& table) {
  if (table.rows() == 0) {
    return HeaderEvidence::kNone;
  }
  const std::vector<double> numbers = numbers_of_row(table, 0);
  const bool is_series = table.rows() > 1 && ascends(numbers);
  if (!is_series && 2 * numbers.size() > table.columns.size()) {
    return HeaderEvidence::kNone;
  }
  const std::size_t copies = copies_of_first_row(table).size();
  const FirstCells first = classify_first_cells(table, copies);
  if (first.above_numbers > 0 && first.above_numbers >= numbers.size() &&
      first.above_numbers >= first.repeated) {
    return HeaderEvidence::kStrong;
  }
  if (is_series) {
    return evidence_of_series(numbers, first, table);
  }
  // Allow a few column names, such as "married", to also occur as values of their column.
  return numbers.empty() && 4 * first.repeated < first.texts && (copies == 1 || first.texts > 2)
             ? HeaderEvidence::kWeak
             : HeaderEvidence::kNone;
}

bool repeats_one_value(const Fields& row) {
  Fields words = row;
  std::erase(words, "");
  return words.size() > 1 && std::ranges::count(words, words.front()) == std::ssize(words);
}

bool first_row_is_header(const Table& table,
                         const Fields& first_row,
                         std::span<const std::string> expected) {
  if (first_row.empty() || table.rows() == 0) {
    return false;
  }
  const Fields matched = expected.empty() ? Fields() : match_names(first_row, expected);
  const std::set<std::string_view> fields(matched.begin(), matched.end());
  const auto found = std::count_if(expected.begin(), expected.end(), [&](const std::string& name) {
    return fields.contains(name);
  });
  const bool expects_text_names = !std::all_of(expected.begin(), expected.end(), is_numeric_field);
  if (expects_text_names &&
      (found == std::ssize(expected) || is_subset_of_names(matched, expected))) {
    return true;
  }
  if (!expected.empty() && repeats_one_value(first_row)) {
    return false;
  }
  const HeaderEvidence evidence = header_evidence(table);
  if (evidence == HeaderEvidence::kStrong && !expected.empty() &&
      (!expects_text_names || found == 0) && looks_like_data_row(table, first_row)) {
    return false;  // The row contains none of the model's column names.
  }
  if (evidence != HeaderEvidence::kWeak || expected.empty()) {
    return evidence != HeaderEvidence::kNone;
  }
  // Generated names start at "1", so an expected "0" must come from a real header.
  return found > 0 &&
         (expects_text_names || std::count(expected.begin(), expected.end(), "0") > 0 ||
          table.rows() > kLongSeries);
}

void remove_header(Table& table) {
  const auto has_text = [](const Column& column) { return column.cells[0].is_text(); };
  const bool may_be_row = std::ranges::none_of(table.columns, has_text) &&
                          numbers_of_row(table, 0).size() < kLongSeries;
  std::vector<std::size_t> rows =
      may_be_row ? std::vector<std::size_t>{0} : copies_of_first_row(table);
  if (rows.size() > 1) {
    table.skipped_rows["lines_skipped"] += rows.size() - 1;
    table.notes.push_back(
        {.code = "lines_skipped",
         .message = fmt::format(
             "skipped {} repeated header {}", rows.size() - 1, rows.size() == 2 ? "row" : "rows")});
  }
  const auto new_row = [&](std::size_t row) {
    return row - static_cast<std::size_t>(std::ranges::lower_bound(rows, row) - rows.begin());
  };
  std::ranges::transform(table.file_ends, table.file_ends.begin(), new_row);
  for (Column& column : table.columns) {
    column.cells.erase(rows);
    column.spellings.renumber(new_row);
  }
  for (BadRow& bad : table.bad_rows) {
    bad.row = static_cast<std::uint32_t>(new_row(bad.row));
  }
  std::erase_if(table.tracked_rows, [&](std::uint32_t row) {
    return std::binary_search(rows.begin(), rows.end(), row);
  });
}

}  // namespace gradmill::table
