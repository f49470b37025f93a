#include "table/read/csv/text_buffer.h"

#include <algorithm>

#include <fmt/core.h>

namespace gradmill::table {
namespace {

ByteInput& without_other_formats(ByteInput& bytes) {
  reject_other_formats(bytes);
  return bytes;
}

}  // namespace

TextBuffer::TextBuffer(ByteInput& bytes, const ReadOptions& options)
    : input_(without_other_formats(bytes), options), name_(bytes.name()) {}

bool TextBuffer::read_more() {
  const std::size_t before = text_.size();
  while (input_.read(text_, line_) && text_.size() <= std::min(2 * before, kRowBytesMax)) {
  }
  if (const std::size_t zero = text_.find('\0', before); zero != std::string::npos) {
    skip(zero);
    throw invalid_input(fmt::format(
        "{}: line {} contains a NUL byte; remove it, or check whether the file is corrupt",
        name_,
        line_));
  }
  return text_.size() > before;
}

void TextBuffer::read_sample() {
  constexpr std::uint64_t kLines = 32;
  while (count_line_endings(text_, kLines) < kLines && text_.size() <= kRowBytesMax &&
         read_more()) {
  }
  if (!text_.empty() && count_line_endings(text_, 1) == 0) {
    throw unfinished_row();
  }
}

void TextBuffer::skip(std::size_t bytes) {
  line_ += count_line_endings(std::string_view(text_).substr(0, bytes));
  text_.erase(0, bytes);
}

Error TextBuffer::unfinished_row() const { return table::unfinished_row(name_, line_, text_); }

Error unfinished_row(const std::string& name, std::uint64_t line, std::string_view text) {
  const bool is_quoted = count_line_endings(text) > 0 && text.contains('"');
  return invalid_input(fmt::format("{}: line {}{}",
                                   name,
                                   line,
                                   is_quoted
                                       ? " has an unclosed quote"
                                       : " is longer than 16 MiB; put each row on its own line"));
}

}  // namespace gradmill::table
