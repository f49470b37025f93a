#include "table/names.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "base/error.h"
#include "formats/text.h"
#include "table/cell_text.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kLongSeries = 6;  // So many numbers do not count up by chance.

/// The first row and those that equal it, in ascending order.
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

/// Numbers of columns, by how their first cell stands to those below it.
struct FirstCells {
  std::size_t texts = 0;
  std::size_t above_numbers = 0;  ///< A text of its own, and mostly numbers below.
  std::size_t repeated = 0;       ///< A row that is no copy of the first has the same.
  std::size_t outliers = 0;       ///< A number that none below comes near.
};

FirstCells look_at_first_cells(const Table& table, std::size_t copies) {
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
    all.repeated += !first.is_gap() && same > copies ? 1 : 0;
    if (first.is_number()) {
      const auto near = std::count_if(++column.cells.begin(), column.cells.end(), is_near);
      all.outliers += 10 * static_cast<std::size_t>(near) < numbers ? 1 : 0;
    }
  }
  return all;
}

/// Whether rows ascend as a rule, as windows of a growing series do.
bool most_rows_ascend(const Table& table) {
  std::size_t count = 0;
  for (std::size_t row = 1; row < table.rows(); ++row) {
    count += ascends(numbers_of_row(table, row)) ? 1 : 0;
  }
  return 2 * count >= table.rows();
}

/// The evidence of ascending numbers: the 0, 1, 2 of pandas, years, or the wavelengths of spectra.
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

/// The fields of the first row that could be names: they begin as a word does, and stand below it
/// in its `copies` alone.
Fields words_of_its_own(const Table& table, const Fields& first_row, std::size_t copies) {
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

/// Whether the first cell is a number that no column is called: one with a sign, a fraction or many
/// digits, or one that lies among those below it.
bool begins_with_value(const Column& column) {
  const Cell first = column.cells[0];
  if (!first.is_number()) {
    return false;
  }
  const auto has_other = [&](auto compare) {
    return std::any_of(++column.cells.begin(), column.cells.end(), [&](Cell cell) {
      return cell.is_number() && compare(cell.number(), first.number());
    });
  };
  return first.number() != std::floor(std::clamp(first.number(), 0.0, 9999.0)) ||
         (has_other(std::less_equal()) && has_other(std::greater_equal()));
}

/// Whether the first row, which has texts above numbers, is more likely one of data with marks for
/// faults. Such a row is no series of years or the like. It has no words, or the same ones again
/// and again, or a value and no more words than numbers.
bool is_like_rows_below(const Table& table, const Fields& first_row) {
  const std::size_t copies = copies_of_first_row(table).size();
  const std::vector<double> numbers = numbers_of_row(table, 0);
  if (table.rows() > 1 && ascends(numbers) &&
      evidence_of_series(numbers, look_at_first_cells(table, copies), table) !=
          HeaderEvidence::kNone) {
    return false;
  }
  const Fields words = words_of_its_own(table, first_row, copies);
  return 3 * std::set(words.begin(), words.end()).size() <= 2 * words.size() ||
         (words.size() <= numbers.size() && std::ranges::any_of(table.columns, begins_with_value));
}

/// Whether `row` is two or more of `names` and else only gaps, as where the label is left out.
/// Numbers may be values, so they count from three on, in their order, and not as 0, 1, 2 and so
/// on.
bool is_some_of(const Fields& row, std::span<const std::string> names) {
  std::map<std::string_view, std::size_t> unused;
  for (std::size_t place = 0; place < names.size(); ++place) {
    unused.emplace(names[place], place);
  }
  std::vector<std::size_t> places;
  bool has_word = false;
  bool counts = true;
  for (const std::string& field : row) {
    if (field.empty()) {
      continue;
    }
    const auto name = unused.extract(in_utf8(field));
    if (name.empty()) {
      return false;
    }
    has_word = has_word || !spells_number(field);
    counts = counts &&
             (field == std::to_string(places.size()) || field == std::to_string(places.size() + 1));
    places.push_back(name.mapped());
  }
  return has_word ? places.size() > 1
                  : places.size() > 2 && std::ranges::is_sorted(places) && !counts;
}

}  // namespace

std::string columns_text(std::size_t columns) {
  return std::to_string(columns) + (columns == 1 ? " column" : " columns");
}

std::vector<Column> numbered_columns(std::size_t count, const std::string& file) {
  if (count > kColumnsMax) {
    throw invalid_input(file + ": has more than " + columns_text(kColumnsMax) +
                        "; are its rows and columns swapped?");
  }
  std::vector<Column> columns(count);
  for (std::size_t n = 0; n < count; ++n) {
    columns[n].name = std::to_string(n + 1);
  }
  return columns;
}

void set_names(Table& table, const Fields& names, const std::string& file) {
  std::set<std::string> taken;
  for (const std::string& name : names) {
    if (!name.empty() && !taken.insert(in_utf8(name)).second) {
      throw invalid_input(file + ": two columns are called " + formats::in_quotes(in_utf8(name)));
    }
  }
  for (std::size_t n = 0; n < names.size(); ++n) {
    std::string name = in_utf8(names[n]);
    if (name.empty()) {
      name = n == 0 ? "row" : std::to_string(n + 1);
      while (taken.contains(name)) {
        name += '_';
      }
    }
    table.columns[n].name = std::move(name);
  }
  table.has_names = true;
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
  const FirstCells first = look_at_first_cells(table, copies);
  if (first.above_numbers > 0 && first.above_numbers >= numbers.size() &&
      first.above_numbers >= first.repeated) {
    return HeaderEvidence::kStrong;
  }
  if (is_series) {
    return evidence_of_series(numbers, first, table);
  }
  // A name may be among its own values, as "married" is, but not many are.
  return numbers.empty() && 4 * first.repeated < first.texts && (copies == 1 || first.texts > 2)
             ? HeaderEvidence::kWeak
             : HeaderEvidence::kNone;
}

bool repeats_one_word(const Fields& row) {
  Fields words = row;
  std::erase(words, "");
  return words.size() > 1 && std::ranges::count(words, words.front()) == std::ssize(words);
}

bool begins_with_names(const Table& table,
                       const Fields& first_row,
                       std::span<const std::string> wanted) {
  if (first_row.empty() || table.rows() == 0) {
    return false;
  }
  std::set<std::string> fields;
  for (const std::string& field : first_row) {
    fields.insert(in_utf8(field));
  }
  const auto found = std::count_if(
      wanted.begin(), wanted.end(), [&](const std::string& name) { return fields.contains(name); });
  const bool wants_words = !std::all_of(wanted.begin(), wanted.end(), spells_number);
  if (wants_words && (found == std::ssize(wanted) || is_some_of(first_row, wanted))) {
    return true;
  }
  if (!wanted.empty() && repeats_one_word(first_row)) {
    return false;
  }
  const HeaderEvidence evidence = header_evidence(table);
  if (evidence == HeaderEvidence::kStrong && !wanted.empty() && (!wants_words || found == 0) &&
      is_like_rows_below(table, first_row)) {
    return false;  // It has none of the names that the model knows.
  }
  if (evidence != HeaderEvidence::kWeak || wanted.empty()) {
    return evidence != HeaderEvidence::kNone;
  }
  // Of columns that are called by their number none is called 0.
  return found > 0 && (wants_words || std::count(wanted.begin(), wanted.end(), "0") > 0 ||
                       table.rows() > kLongSeries);
}

void remove_header(Table& table) {
  const bool may_be_row =
      numbers_of_row(table, 0).size() == table.columns.size() && table.columns.size() < kLongSeries;
  std::vector<std::size_t> rows =
      may_be_row ? std::vector<std::size_t>{0} : copies_of_first_row(table);
  if (rows.size() > 1) {
    table.notes.push_back("rows that repeat the names of the columns: " +
                          std::to_string(rows.size() - 1) + "; they are left out");
  }
  for (std::size_t& end : table.file_ends) {
    end -= static_cast<std::size_t>(std::lower_bound(rows.begin(), rows.end(), end) - rows.begin());
  }
  for (Column& column : table.columns) {
    column.cells.erase(rows);
  }
  std::erase_if(table.origins, [&](std::uint32_t row) {
    return std::binary_search(rows.begin(), rows.end(), row);
  });
}

}  // namespace gradmill::table
