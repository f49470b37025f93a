// Detects unescaped quotes that merge several CSV rows into one multi-line row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gradmill::table {

/// Returns the first line of `text`, including its terminator (LF, CRLF or CR).
[[nodiscard]] std::string_view first_line_of(std::string_view text);

/// Counts the fields in `line`, ignoring quoting. If `delimiter` is a space, a run of spaces and
/// tabs counts as one delimiter.
[[nodiscard]] std::size_t count_fields(std::string_view line, char delimiter);

/// Returns whether a CSV record with quoted line breaks looks like several rows merged by stray
/// quotes: at least two of the lines after its first have exactly `columns` fields.
[[nodiscard]] bool continues_with_rows(std::string_view row, std::size_t columns, char delimiter);

/// Collects evidence that a file's multi-line rows are accidental. Quoted text may contain line
/// breaks, but two stray quotes also merge all rows between them into one cell. Not thread-safe.
class QuotedLines {
 public:
  /// Checks a CSV record that spans several lines for signs of stray quotes, and records the
  /// result. The record starts on line number `line`; `columns` is the table's column count.
  void add(std::string_view row, std::uint64_t line, std::size_t columns, char delimiter);
  /// Returns a warning if stray quotes appear to have merged CSV rows, or nullopt otherwise. It
  /// warns if a row spans three or more lines that mostly look like separate rows, or if most
  /// multi-line rows (and at least three) are two such lines joined by a lone quote used as a ditto
  /// mark.
  [[nodiscard]] std::optional<std::string> warning() const;

 private:
  struct Suspects {
    std::uint64_t first_line = 0;
    std::uint64_t like_rows = 0;  // Total number of lines that look like separate rows.
  };

  std::uint64_t rows_ = 0;
  Suspects pairs_;  // Counted separately: two lines of text often resemble two rows by chance.
  Suspects longer_;
};

}  // namespace gradmill::table
