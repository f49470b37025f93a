// The text of tables, in whatever encoding.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "table/byte_input.h"

namespace gradmill::table {

/// The text of a file, a piece at a time: in UTF-8 if it is UTF-16, and without its byte-order
/// mark.
class TextInput {
 public:
  /// `bytes` must outlive this. Throws Error(kInvalidInput) if they begin as something else than
  /// the text of a table, such as a spreadsheet.
  explicit TextInput(ByteInput& bytes);
  TextInput(const TextInput&) = delete;
  TextInput& operator=(const TextInput&) = delete;
  ~TextInput();

  /// Appends the next piece, some MiB at most. Returns whether there was one. All together end with
  /// the end of a line. Throws Error(kInvalidInput) if the file cannot be read or ends amid its
  /// packed data.
  bool read(std::string& text);

 private:
  class Utf16;

  bool read_piece(std::string& text);

  ByteInput& bytes_;
  std::unique_ptr<Utf16> utf16_;  // null for UTF-8
  std::string first_;             // of the text: read to know what the file is
  char last_ = '\n';              // that was read
};

/// `text` as it is if that is UTF-8; else as what its bytes mean in Windows-1252, in which old
/// programs write.
[[nodiscard]] std::string in_utf8(std::string text);

/// As much of the text as is UTF-32, in which NumPy keeps strings.
[[nodiscard]] std::string utf32_in_utf8(std::string text, bool is_big_endian);

/// Changes the letters of ASCII alone, whatever the locale.
[[nodiscard]] std::string in_lower_case(std::string text);

}  // namespace gradmill::table
