// Plain-text tables and property lists.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <iosfwd>
#include <string>
#include <utility>
#include <vector>

namespace gradmill::client {

/// Returns the width that tables fit: 100, or the environment variable COLUMNS if that is larger.
[[nodiscard]] std::size_t table_width();

/// A text table with a header row and aligned columns. Not thread-safe.
class Table {
 public:
  enum class Align { kLeft, kRight };
  struct Column {
    std::string header;
    Align align = Align::kLeft;
  };

  Table(std::initializer_list<Column> columns) : columns_(columns) {}
  explicit Table(std::vector<Column> columns) : columns_(std::move(columns)) {}

  /// Appends a row, which must have one cell per column. Control characters are escaped, and an
  /// empty cell is shown as a dash.
  void add(std::vector<std::string> cells);
  /// Names the columns that write() may omit, the least important first.
  void omit_if_too_wide(std::vector<std::string> headers) { dispensable_ = std::move(headers); }
  /// Omits the columns that have no value in any of the rows so far.
  void omit_empty_columns();
  /// Prints the table with two spaces between columns and no trailing whitespace.
  ///
  /// To fit table_width(), it omits empty and dispensable columns, and then wraps text. It never
  /// splits a word, so that names can be copied.
  void write(std::ostream& to) const;

 private:
  [[nodiscard]] std::string line(const std::vector<std::string>& cells,
                                 const std::vector<std::size_t>& widths) const;

  [[nodiscard]] std::vector<std::size_t> natural_widths() const;
  [[nodiscard]] std::vector<std::size_t> wrapped_widths() const;
  void erase_column(std::size_t column);

  std::vector<Column> columns_;
  std::vector<std::string> dispensable_;
  std::vector<std::vector<std::string>> rows_;
};

/// An ordered list of (name, value) pairs to display.
using Properties = std::vector<std::pair<std::string, std::string>>;

/// Prints aligned `name: value` lines. Control characters are escaped, and an empty value is shown
/// as a dash. Values stay on one line, for grep. An empty name continues the previous value.
void write_properties(std::ostream& to, const Properties& all);

}  // namespace gradmill::client
