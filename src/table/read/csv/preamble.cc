#include "table/read/csv/preamble.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/number.h"
#include "table/cell_text.h"
#include "table/read/csv/table_start.h"

namespace gradmill::table {
namespace {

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
  return parse_cell(field, texts).is_text();
}

/// Detects the first line of scikit-learn's bundled data: row count, feature count and class names.
bool is_sklearn_shape_row(const Fields& row, std::size_t columns) {
  return row.size() > 3 && is_numeric_field(row[0]) && row[1] == std::to_string(columns - 1) &&
         std::none_of(row.begin() + 2, row.end(), is_numeric_field);
}

/// Removes the first line of scikit-learn's format from `text`, and returns its first field.
std::optional<std::string> take_sklearn_shape(std::string_view& text,
                                              const Dialect& dialect,
                                              std::size_t columns) {
  std::string_view rest = text;
  const Fields row = take_row(rest, dialect);
  if (!is_sklearn_shape_row(row, columns)) {
    return std::nullopt;
  }
  // Unless a header follows, a line with empty fields may be a data row with missing values.
  const Fields next = take_row(rest, dialect);
  const bool has_classes = std::all_of(row.begin() + 2, row.end(), is_name);
  const bool fits = has_classes ? std::all_of(next.begin(), next.end(), is_numeric_field)
                                : std::all_of(next.begin(), next.end(), is_name);
  return fits && !next.empty() ? take_row(text, dialect).front() : "";
}

/// The line that has the most of a model's column names.
struct KnownHeader {
  char delimiter = ',';
  std::size_t width = 0;  // Of the row below it, or 0 if it is the first line.
};

std::optional<KnownHeader> find_known_header(std::string_view text, const ReadOptions& options) {
  // A single name fits them all, and the first then keeps the model's numbers in one piece.
  const std::string delimiters = options.format.delimiter ? std::string{*options.format.delimiter}
                                 : options.format.prefers_decimal_comma ? ";,\t|"
                                                                        : ",;\t|";
  std::optional<KnownHeader> best;
  std::size_t most = 0;
  for (std::size_t n = 0; n <= kTitleRowsMax && !text.empty(); ++n) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    for (const char delimiter : delimiters) {
      if ((n > 0 && (line.empty() || is_digit(line.front()))) ||
          (!line.contains(delimiter) && (n > 0 || most > 0 || delimiter != delimiters.front()))) {
        continue;
      }
      std::string_view rest = text;
      const Fields fields = take_row(rest, {delimiter});
      if (const std::size_t names = count_expected_names(fields, options.expected);
          names > std::max<std::size_t>(most, n > 0 ? 1 : 0)) {
        most = names;
        const bool ends_with_delimiter = take_row(rest, {delimiter}).size() == fields.size() + 1;
        best = {delimiter, n == 0 ? 0 : fields.size() + (ends_with_delimiter ? 1 : 0)};
      }
    }
    if (most > 0 && 2 * most + 1 >= options.expected.size()) {
      break;
    }
    take_line(text);
  }
  return best;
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

Preamble parse_preamble(std::string_view sample, const ReadOptions& options) {
  const TextFormat& format = options.format;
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
  // The dialect of rows to predict must not depend on them, if their header can tell it.
  const std::optional<KnownHeader> known =
      options.has_independent_rows() ? find_known_header(rows, options) : std::nullopt;
  delimiter = known ? known->delimiter : format.delimiter ? format.delimiter : delimiter;
  preamble.dialect = detect_dialect(rows, delimiter);
  const std::size_t columns =
      known && known->width > 0 ? known->width : detect_column_count(rows, preamble.dialect);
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
  if (!format.has_header.value_or(true)) {
    preamble.names.clear();
  } else if (auto shape = take_sklearn_shape(text, preamble.dialect, columns)) {
    preamble.title = *std::move(shape);
  } else {
    TableStart table = find_table_start(text, preamble.dialect, columns, options.expected);
    text.remove_prefix(table.bytes);
    preamble.title = std::move(table.title);
    preamble.header = std::move(table.names);
  }
  preamble.empty_rows = preamble.title.empty() && preamble.header.empty() ? empty_rows : 0;
  preamble.bytes = sample.size() - text.size();
  return preamble;
}

}  // namespace gradmill::table
