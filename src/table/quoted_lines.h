// Rows of several lines, and whether a stray quote has made them of several rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gradmill::table {

/// With its end, which may be "\r\n".
[[nodiscard]] std::string_view first_line_of(std::string_view text);

/// How many fields a line has if quotes mean nothing. A run of blanks is one delimiter.
[[nodiscard]] std::size_t fields_in(std::string_view line, char delimiter);

/// Whether two or more of the lines after the first one of `row` would be rows of `columns` fields
/// by themselves.
[[nodiscard]] bool goes_on_with_rows(std::string_view row, std::size_t columns, char delimiter);

/// Looks at the rows of a file that have ends of lines in quotes. Texts have those, but so do two
/// stray quotes, which make one cell of all rows between them. A single-threaded value.
class QuotedLines {
 public:
  /// `row` is as written, and begins in `line` of a table of `columns` columns.
  void add(std::string_view row, std::uint64_t line, std::size_t columns, char delimiter);
  /// A line for the user if one of them has three lines or more, most of which would be rows of the
  /// table by themselves, or if nearly all of them, and not just a few, are two such lines of
  /// which the first has a quote for a field, as a ditto mark is.
  [[nodiscard]] std::optional<std::string> doubt() const;

 private:
  struct Suspects {
    std::uint64_t first_line = 0;
    std::uint64_t like_rows = 0;  // lines in all of them
  };

  std::uint64_t rows_ = 0;
  Suspects pairs_;  // A text of two lines is like two rows too often by chance.
  Suspects longer_;
};

}  // namespace gradmill::table
