#include "table/quoted_lines.h"

#include <algorithm>

namespace gradmill::table {
namespace {

/// If quotes meant nothing. A run of blanks is one delimiter.
std::size_t fields_in(std::string_view line, char delimiter) {
  if (delimiter != ' ') {
    return static_cast<std::size_t>(std::ranges::count(line, delimiter)) + 1;
  }
  std::size_t words = 0;
  bool is_between = true;
  for (const char byte : line) {
    const bool is_blank = byte == ' ' || byte == '\t';
    words += is_between && !is_blank ? 1 : 0;
    is_between = is_blank;
  }
  return words;
}

}  // namespace

bool ends_in_quotes(std::string_view written, char delimiter) {
  const std::string behind = {' ', '\t', '\r', '\n', '\x1A', delimiter};
  return written.substr(0, written.find_last_not_of(behind) + 1).ends_with('"');
}

void QuotedLines::add(std::string_view row,
                      std::uint64_t line,
                      std::size_t columns,
                      char delimiter) {
  if (columns < 2) {
    return;  // Any line is like a row.
  }
  std::uint64_t lines = 0;
  std::uint64_t like_rows = 0;
  while (!row.empty()) {
    const std::string_view one = row.substr(0, row.find_first_of("\r\n"));
    row.remove_prefix(std::min(row.size(), one.size() + 1));
    lines += one.empty() ? 0 : 1;
    like_rows += fields_in(one, delimiter) == columns ? 1 : 0;
  }
  // A text of two lines is like two rows too often by chance.
  if (lines > 2 && 4 * like_rows > 3 * lines) {
    like_rows_ += like_rows;
    first_line_ = first_line_ == 0 ? line : first_line_;
  }
}

std::optional<std::string> QuotedLines::doubt() const {
  if (like_rows_ == 0) {
    return std::nullopt;
  }
  return std::to_string(like_rows_) + " lines that look like rows are parts of cells, since line " +
         std::to_string(first_line_) +
         " opens a quote; if they are rows, put that field in quotes and double its own";
}

}  // namespace gradmill::table
