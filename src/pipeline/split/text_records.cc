#include "pipeline/split/text_records.h"

#include <utility>

#include "table/read/csv/quoted_lines.h"

namespace gradmill::pipeline {

// Only a line with a quote needs to be parsed.
RecordSize measure_record(std::string_view text, const table::TextLayout& layout) {
  constexpr std::size_t kSearchedBytes = 16'384;  // The lines may end with carriage returns.
  if (const std::size_t end = text.substr(0, kSearchedBytes).find('\n'); end != text.npos) {
    const std::string_view line = text.substr(0, end);
    const bool is_comment = layout.has_comments && line.starts_with("# ");
    if ((is_comment || line.find('"') == line.npos) && line.find('\r') >= end - 1) {
      return {end + 1};
    }
  }
  const char* at = text.data();
  std::string unquoted;
  std::string_view field;
  table::FieldEnd how = table::FieldEnd::kDelimiter;
  while (how == table::FieldEnd::kDelimiter) {
    how = table::read_field(at, text.data() + text.size(), layout.dialect, unquoted, field);
  }
  const std::string_view record(text.data(), how == table::FieldEnd::kRow ? at : text.data());
  return {record.size(), table::count_line_endings(record)};
}

RecordScanner::RecordScanner(table::ByteInput& input,
                             const table::ReadOptions& options,
                             const table::TextLayout& layout)
    : offset_(input.start().starts_with("\xEF\xBB\xBF") ? 3 : 0),
      buffer_(input, options),
      layout_(layout) {
  while (line() < layout.first_line && !take(/*is_line=*/true).empty()) {
  }
}

std::string_view RecordScanner::next_row() {
  std::string_view record = next();
  while (!record.empty() && record.find_first_not_of(" \t\r\n") == record.npos) {
    record = next();
  }
  return record;
}

std::string_view RecordScanner::take(bool is_line) {
  for (;;) {
    const std::string_view rest = std::string_view(buffer_.text()).substr(taken_);
    const RecordSize size =
        is_line ? RecordSize{table::first_line_of(rest).size()} : measure_record(rest, layout_);
    if (size.bytes > 0 && (!is_line || size.bytes < rest.size() || rest.ends_with('\n'))) {
      taken_ += size.bytes;
      offset_ += size.bytes;
      buffer_.advance_lines(size.lines);
      return rest.substr(0, size.bytes);
    }
    buffer_.discard(std::exchange(taken_, 0));
    if (buffer_.text().size() > table::kRowBytesMax || !buffer_.read_more()) {
      return buffer_.text().empty() ? std::string_view() : throw buffer_.unfinished_row();
    }
  }
}

}  // namespace gradmill::pipeline
