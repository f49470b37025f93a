// Distinguishes the rows of a text file from its comments and blank lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/diagnostic.h"
#include "base/error.h"
#include "table/read/csv/preamble.h"
#include "table/read/csv/quoted_lines.h"

namespace gradmill::table {

/// A line of the file, or several lines if a quoted field contains line breaks.
struct ParsedRow {
  std::string_view text;
  std::size_t fields = 0;
  std::uint64_t line = 0;          ///< The number of the first line.
  std::uint64_t offset = 0;        ///< Bytes of the rows before this row.
  std::uint64_t quoted_lines = 0;  ///< Line breaks inside quoted fields.
  struct {
    std::uint64_t opens = 0;
    std::uint64_t ends = 0;
  } stray;  ///< The line range of the first malformed multi-line field, or zeros.
};

/// Decides which parsed rows are data, and collects notes about the others.
class LineFilter {
 public:
  /// `name` is the file's name in messages, and `width` the expected number of fields per row.
  LineFilter(std::string name, const Preamble& preamble, std::size_t width)
      : name_(std::move(name)),
        delimiter_(preamble.dialect.delimiter),
        has_comments_(preamble.has_comments),
        width_(width),
        first_skipped_(preamble.may_have_rows ? 1 : 0) {}

  /// Returns whether `row` is data. If it is a comment whose quote swallowed later lines, shortens
  /// `row` to the comment, after which parsing must resume. Throws Error on an unescaped quote.
  [[nodiscard]] bool accept(ParsedRow& row) {
    const std::size_t comment = row.quoted_lines > 0 ? check_multiline_row(row) : 0;
    if (comment > 0) {
      row.text = row.text.substr(0, comment);
      row.quoted_lines = 0;
    }
    if (comment > 0 || is_skippable_line(row.text, row.fields)) {
      first_skipped_ = first_skipped_ == 0 ? row.line : first_skipped_;
      return false;
    }
    has_skipped_before_row_ = first_skipped_ > 0;
    return true;
  }
  /// Appends notes about skipped and ambiguous lines.
  void add_notes(Diagnostics& notes) const;

 private:
  /// Returns whether a line is a comment, blank, or the DOS end-of-file marker Ctrl-Z.
  [[nodiscard]] bool is_skippable_line(std::string_view line, std::size_t fields) const {
    if (line.front() == '#') {
      return fields == width_ ? has_comments_ && line[1] == ' '
                              : has_comments_ || fields == 1 || line[1] == ' ';
    }
    return (fields == 1 || fields != width_) &&
           line.find_first_not_of(" \t\r\n\x1A") == std::string_view::npos;
  }
  std::size_t check_multiline_row(const ParsedRow& row);
  void account_for_reparse(const ParsedRow& row);
  [[nodiscard]] Error stray_quote(const ParsedRow& row) const;

  std::string name_;
  char delimiter_;
  bool has_comments_;
  std::size_t width_;
  std::uint64_t first_skipped_;  // Number of the first skipped line, or 0.
  bool has_skipped_before_row_ = false;
  QuotedLines multiline_rows_;
  std::uint64_t long_comment_ = 0;  // First comment-like line whose quote spans later lines, or 0.
  std::uint64_t bytes_read_again_ = 0;
};

}  // namespace gradmill::table
