#include "table/quoted_lines.h"

#include <algorithm>

namespace gradmill::table {

bool ends_in_quotes(std::string_view written, char delimiter) {
  const std::string behind = {' ', '\t', '\r', '\n', delimiter};
  return written.substr(0, written.find_last_not_of(behind) + 1).ends_with('"');
}

void QuotedLines::add(std::string_view row,
                      std::uint64_t line,
                      std::size_t columns,
                      char delimiter) {
  if (columns < 2) {
    return;  // Any line is like a row.
  }
  while (!row.empty()) {
    const std::string_view one = row.substr(0, row.find_first_of("\r\n"));
    row.remove_prefix(std::min(row.size(), one.size() + 1));
    lines_ += one.empty() ? 0 : 1;
    if (static_cast<std::size_t>(std::ranges::count(one, delimiter)) + 1 == columns) {
      ++like_rows_;
      first_line_ = first_line_ == 0 ? line : first_line_;
    }
  }
}

std::optional<std::string> QuotedLines::doubt() const {
  if (4 * like_rows_ <= 3 * lines_) {
    return std::nullopt;
  }
  return std::to_string(like_rows_) + " lines that look like rows are parts of cells, since line " +
         std::to_string(first_line_) +
         " opens a quote; if they are rows, put that field in quotes and double its own";
}

}  // namespace gradmill::table
