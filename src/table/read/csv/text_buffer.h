// The unparsed part of a text file, and its position in the file.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"
#include "table/read_options.h"
#include "table/text_input.h"

namespace gradmill::table {

inline constexpr std::size_t kRowBytesMax = std::size_t{16} << 20U;

/// Returns the error for the row `text` of the file `name`, which has no terminator.
[[nodiscard]] Error unfinished_row(const std::string& name,
                                   std::uint64_t line,
                                   std::string_view text);

/// Buffers decoded text for the row parser. Reading throws Error for a NUL byte, and invalidates
/// views of text().
class TextBuffer {
 public:
  /// `bytes` must outlive this object.
  TextBuffer(ByteInput& bytes, const ReadOptions& options);

  [[nodiscard]] const std::string& text() const { return text_; }
  [[nodiscard]] const TextInput& input() const { return input_; }
  /// Returns the line number of the next row, starting at 1.
  [[nodiscard]] std::uint64_t line() const { return line_; }

  /// Reads more input, at least doubling the buffer so that a long row is not reparsed per chunk.
  /// Returns false at the end of the file.
  bool read_more();
  /// Reads enough lines to detect the dialect. Throws Error if the first line is too long.
  void read_sample();
  /// Removes the first `bytes` bytes, and counts their lines.
  void skip(std::size_t bytes);
  /// Counts the lines of a parsed row. Its text stays in the buffer until discard().
  void advance_lines(std::uint64_t lines) { line_ += lines; }
  /// Removes the first `bytes` bytes, whose lines have been counted.
  void discard(std::size_t bytes) { text_.erase(0, bytes); }
  /// Builds the error for a buffered row that has no terminator.
  [[nodiscard]] Error unfinished_row() const;

 private:
  TextInput input_;
  std::string name_;
  std::string text_;
  std::uint64_t line_ = 1;
};

}  // namespace gradmill::table
