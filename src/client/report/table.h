// Plain-text tables and property lists.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <iosfwd>
#include <string>
#include <utility>
#include <vector>

namespace gradmill::client {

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
  /// Prints the table with two spaces between columns and no trailing whitespace.
  void write(std::ostream& to) const;

 private:
  [[nodiscard]] std::string line(const std::vector<std::string>& cells,
                                 const std::vector<std::size_t>& widths) const;

  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

/// An ordered list of (name, value) pairs to display.
using Properties = std::vector<std::pair<std::string, std::string>>;

/// Prints aligned `name: value` lines. Control characters are escaped, and an empty value is shown
/// as a dash.
void write_properties(std::ostream& to, const Properties& all);

}  // namespace gradmill::client
