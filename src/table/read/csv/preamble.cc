#include "table/read/csv/preamble.h"

#include <algorithm>
#include <optional>
#include <set>

#include "table/cell_text.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kTitleRowsMax = 10;

/// Removes and returns the first line of `text`, together with any empty lines that follow it.
std::string_view take_line(std::string_view& text) {
  const std::string_view line =
      text.substr(0, text.find_first_not_of("\r\n", text.find_first_of("\r\n")));
  text.remove_prefix(line.size());
  return line;
}

Fields fields_of_line(std::string_view line, const Dialect& dialect) {
  const std::string whole = std::string(line) + '\n';
  std::string_view rest = whole;
  return take_row(rest, dialect);
}

/// Returns whether a field is neither a number nor a missing value.
bool is_name(const std::string& field) {
  TextPool texts;
  return parse_cell(field, ',', texts).is_text();
}

/// Returns whether `row` could be a title. Spreadsheets pad title rows with empty fields.
bool may_be_title(const Fields& row, std::size_t columns) {
  const auto empty = static_cast<std::size_t>(std::count(row.begin(), row.end(), ""));
  const std::size_t filled = row.size() - empty;
  return !row.empty() && (filled == 0 || (is_name(row.front()) && filled + 1 < columns &&
                                          (filled == 1 || row.size() + 1 < columns)));
}

/// Detects the first line of scikit-learn's bundled data: row count, feature count and class names.
bool is_sklearn_shape_row(const Fields& row, std::size_t columns) {
  return row.size() > 3 && is_numeric_field(row[0]) && row[1] == std::to_string(columns - 1) &&
         std::none_of(row.begin() + 2, row.end(), is_numeric_field);
}

/// Removes a title from `text` and returns its first field. A title must be followed by a header
/// and numeric data; otherwise it cannot be distinguished from a row with too few fields.
std::string take_title(std::string_view& text, const Dialect& dialect, std::size_t columns) {
  std::string_view rest = text;
  Fields row = take_row(rest, dialect);
  if (is_sklearn_shape_row(row, columns)) {
    // Unless a header follows, a line with empty fields may be a data row with missing values.
    const Fields next = take_row(rest, dialect);
    const bool has_classes = std::all_of(row.begin() + 2, row.end(), is_name);
    const bool fits = has_classes ? std::all_of(next.begin(), next.end(), is_numeric_field)
                                  : std::all_of(next.begin(), next.end(), is_name);
    return fits && !next.empty() ? take_row(text, dialect).front() : "";
  }
  std::string title;
  std::string_view below = text;
  for (std::size_t n = 0; n < kTitleRowsMax && may_be_title(row, columns); ++n) {
    title = title.empty() ? row.front() : title;
    below = rest;
    row = take_row(rest, dialect);
  }
  const Fields next = take_row(rest, dialect);
  if (row.size() != columns || !std::all_of(row.begin() + 1, row.end(), is_name) ||
      std::none_of(next.begin(), next.end(), is_numeric_field)) {
    return "";
  }
  text = below;
  return title;
}

bool is_empty_row(const Fields& row, std::size_t columns) {
  return columns > 1 && row == Fields(columns);
}

/// Counts the all-missing rows among blank lines. In a tab-delimited file such rows look blank.
std::size_t count_empty_rows(std::string_view blank, const Dialect& dialect, std::size_t columns) {
  std::size_t rows = 0;
  while (!blank.empty()) {
    rows += is_empty_row(fields_of_line(take_line(blank), dialect), columns) ? 1 : 0;
  }
  return rows;
}

/// Removes leading all-missing rows and returns their count. Does nothing if no other row follows.
std::size_t take_empty_rows(std::string_view& text, const Dialect& dialect, std::size_t columns) {
  std::string_view rest = text;
  std::string_view below = text;
  std::size_t rows = 0;
  Fields row;
  for (; is_empty_row(row = take_row(rest, dialect), columns); ++rows) {
    below = rest;
  }
  text = row.empty() ? text : below;
  return row.empty() ? 0 : rows;
}

}  // namespace

Preamble parse_preamble(std::string_view sample, const TextFormat& format) {
  // Skip blank lines, but keep a leading tab, which marks an unnamed first column.
  const std::size_t blank = sample.find_last_of("\r\n", sample.find_first_not_of(" \t\r\n"));
  const std::size_t start = blank == std::string_view::npos ? 0 : blank + 1;
  std::string_view text = sample.substr(start);
  std::optional<char> delimiter;
  constexpr std::string_view kHint = "sep=";
  if (text.starts_with(kHint) && text.find_first_of("\r\n") == kHint.size() + 1) {
    delimiter = take_line(text)[kHint.size()];
  }
  std::string_view rows = text;
  while (rows.starts_with('#')) {
    take_line(rows);
  }
  if (rows.find_first_of("\r\n") == std::string_view::npos) {
    rows = text;
  }
  Preamble preamble;
  preamble.dialect = detect_dialect(rows, format.delimiter ? format.delimiter : delimiter);
  const std::size_t columns = detect_column_count(rows, preamble.dialect);
  while (text.starts_with('#')) {
    std::string_view below = text;
    const std::string_view line = take_line(below);
    // Not every '#' starts a comment: a value may be #ff0000, and a column may be named #.
    if (!line.starts_with("# ") && fields_of_line(line, preamble.dialect).size() == columns) {
      break;
    }
    preamble.has_comments = true;
    preamble.names = fields_of_line(line.substr(1), preamble.dialect);
    text = below;
  }
  const Fields& names = preamble.names;
  if (names.size() != columns || std::set(names.begin(), names.end()).size() != columns ||
      !std::all_of(names.begin(), names.end(), is_name)) {
    preamble.may_have_rows = names.size() == columns;
    preamble.names.clear();
  }
  preamble.may_have_rows = preamble.may_have_rows || (columns == 1 && start > 0);
  const std::size_t empty_rows =
      count_empty_rows(sample.substr(0, start), preamble.dialect, columns) +
      take_empty_rows(text, preamble.dialect, columns);
  if (format.has_header.value_or(true)) {
    preamble.title = take_title(text, preamble.dialect, columns);
  } else {
    preamble.names.clear();
  }
  preamble.empty_rows = preamble.title.empty() ? empty_rows : 0;
  preamble.bytes = sample.size() - text.size();
  return preamble;
}

}  // namespace gradmill::table
