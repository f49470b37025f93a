// Rows of several lines, and whether a stray quote has made them of several rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gradmill::table {

/// Whether a field that begins with a quote also ends with one. `written` is as the file has it,
/// with the delimiter or the end of the line behind it.
[[nodiscard]] bool ends_in_quotes(std::string_view written, char delimiter);

/// Looks at the rows of a file that have ends of lines in quotes. Texts have those, but so do two
/// stray quotes, which make one cell of all rows between them. A single-threaded value.
class QuotedLines {
 public:
  /// `row` is as written, and begins in `line` of a table of `columns` columns.
  void add(std::string_view row, std::uint64_t line, std::size_t columns, char delimiter);
  /// A line for the user if one of them has three lines or more, most of which would be rows of the
  /// table by themselves.
  [[nodiscard]] std::optional<std::string> doubt() const;

 private:
  std::uint64_t first_line_ = 0;  // of the first such row
  std::uint64_t like_rows_ = 0;   // lines in all of them
};

}  // namespace gradmill::table
