#include "table/read/csv/line_filter.h"

#include <fmt/core.h>

#include "table/read/csv/text_buffer.h"

namespace gradmill::table {

void LineFilter::add_notes(Diagnostics& notes) const {
  // Report skipped lines, because predictions pasted next to this file would be misaligned.
  if (has_skipped_before_row_) {
    notes.push_back(
        {.code = "lines_skipped",
         .message = fmt::format(
             "{}: skipped blank or comment lines, first at line {}", name_, first_skipped_)});
  }
  if (const std::optional<std::string> warning = multiline_rows_.warning()) {
    notes.push_back({.code = "stray_quote", .message = name_ + ": " + *warning});
  }
  if (long_comment_ > 0) {
    notes.push_back(
        {.code = "stray_quote",
         .message = fmt::format("{}: line {} looks like a comment but opens a quote that spans "
                                "later lines; if those lines are separate rows, remove the quote",
                                name_,
                                long_comment_)});
  }
}

/// Checks a multi-line row. If its first line is really a comment, returns that line's length so
/// that parsing can resume after it; otherwise returns 0. Throws on an unescaped quote.
std::size_t LineFilter::check_multiline_row(const ParsedRow& row) {
  const std::string_view first = first_line_of(row.text);
  if (first.front() == '#' && is_skippable_line(first, count_fields(first, delimiter_))) {
    if (row.stray.opens > 0 || row.fields != width_ ||
        continues_with_rows(row.text, width_, delimiter_)) {
      account_for_reparse(row);
      return first.size();
    }
    // Ambiguous: this may be a multi-line row that was commented out.
    long_comment_ = long_comment_ == 0 ? row.line : long_comment_;
  }
  if (row.stray.opens > 0) {
    throw stray_quote(row);
  }
  multiline_rows_.add(row.text, row.line, width_, delimiter_);
  return 0;
}

/// Accounts for reparsing `row`. Throws if comments with unclosed quotes
/// would make parsing quadratic in the file size.
void LineFilter::account_for_reparse(const ParsedRow& row) {
  bytes_read_again_ += row.text.size();
  if (bytes_read_again_ > 4 * (kRowBytesMax + row.offset)) {
    throw invalid_input(fmt::format(
        "{}: line {} is one of too many comments with an unclosed quote; remove the quotes",
        name_,
        row.line));
  }
}

/// Builds the error for a multi-line quoted field that continues after its closing quote.
Error LineFilter::stray_quote(const ParsedRow& row) const {
  return invalid_input(
      fmt::format("{}: line {} opens a quote that closes mid-field on line {}; quote the whole "
                  "field and double the quotes inside it",
                  name_,
                  row.stray.opens,
                  row.stray.ends));
}

}  // namespace gradmill::table
