#include "table/read/csv/quoted_lines.h"

#include <algorithm>

#include <fmt/core.h>

namespace gradmill::table {
namespace {

struct Lines {
  std::uint64_t all = 0;  // Excludes empty lines.
  std::uint64_t like_rows = 0;
};

Lines lines_of(std::string_view text, std::size_t columns, char delimiter) {
  Lines lines;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    lines.all += line.empty() ? 0 : 1;
    lines.like_rows += count_fields(line, delimiter) == columns ? 1 : 0;
  }
  return lines;
}

bool has_ditto_mark(std::string_view line, char delimiter) {
  std::string fields =
      delimiter + std::string(line.substr(0, line.find_first_of("\r\n"))) + delimiter;
  std::erase_if(fields,
                [&](char byte) { return byte != delimiter && (byte == ' ' || byte == '\t'); });
  return fields.find(std::string{delimiter, '"', delimiter}) != std::string::npos;
}

}  // namespace

std::string_view first_line_of(std::string_view text) {
  const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
  return text.substr(0, end + (text.substr(end).starts_with("\r\n") ? 2 : 1));
}

std::size_t count_fields(std::string_view line, char delimiter) {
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

bool continues_with_rows(std::string_view row, std::size_t columns, char delimiter) {
  row.remove_prefix(std::min(row.size(), first_line_of(row).size()));
  return lines_of(row, columns, delimiter).like_rows > 1;
}

void QuotedLines::add(std::string_view row,
                      std::uint64_t line,
                      std::size_t columns,
                      char delimiter) {
  if (columns < 2) {
    return;  // With one column, every line looks like a row.
  }
  const auto [lines, like_rows] = lines_of(row, columns, delimiter);
  ++rows_;
  if (4 * like_rows > 3 * lines &&
      (lines > 2 || (lines == 2 && has_ditto_mark(first_line_of(row), delimiter)))) {
    Suspects& suspects = lines == 2 ? pairs_ : longer_;
    suspects.like_rows += like_rows;
    suspects.first_line = suspects.first_line == 0 ? line : suspects.first_line;
  }
}

std::optional<std::string> QuotedLines::warning() const {
  const std::uint64_t pairs = pairs_.like_rows / 2;
  const Suspects& suspects = pairs > 2 && 4 * pairs > 3 * rows_ ? pairs_ : longer_;
  if (suspects.like_rows == 0) {
    return std::nullopt;
  }
  return fmt::format(
      "{} lines that look like rows were merged by a quote on line {}; if they are separate rows, "
      "quote that field and double the quotes inside it",
      suspects.like_rows,
      suspects.first_line);
}

}  // namespace gradmill::table
