// Character encoding detection and conversion for text tables.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "table/byte_input.h"

namespace gradmill::table {

/// Reads a text file in chunks, removing a byte-order mark and converting it to UTF-8. Not
/// thread-safe.
class TextInput {
 public:
  /// Detects the encoding of `bytes`, which must outlive this object. Throws Error(kInvalidInput)
  /// if the input is binary or in an unsupported format such as XLSX, Parquet or JSON.
  /// A non-empty `encoding` is used instead, unless the input has a UTF-8 byte-order mark.
  explicit TextInput(ByteInput& bytes, const std::string& encoding = {});
  TextInput(const TextInput&) = delete;
  TextInput& operator=(const TextInput&) = delete;
  ~TextInput();

  /// Appends the next chunk to `text`, adding a final newline if the file lacks one. Returns false
  /// at end of file. Throws Error(kInvalidInput) on an I/O error or invalid gzip data or text.
  bool read(std::string& text);

  /// Returns whether the text is converted from another encoding.
  [[nodiscard]] bool converts() const { return decoder_ != nullptr; }

 private:
  class Decoder;

  bool read_chunk(std::string& text);

  ByteInput& bytes_;
  std::unique_ptr<Decoder> decoder_;  // Null if the input needs no conversion.
  std::string first_;                 // The first chunk, read early for format detection.
  char last_ = '\n';                  // The last character returned by read().
};

/// Returns `text` unchanged if it is valid UTF-8, and otherwise converts it from Windows-1252.
[[nodiscard]] std::string to_utf8(std::string text);

/// Converts UTF-32, NumPy's string encoding, to UTF-8. Stops at the first invalid code point.
[[nodiscard]] std::string utf32_to_utf8(std::string text, bool is_big_endian);

/// Converts ASCII letters to lower case, independently of the locale.
[[nodiscard]] std::string to_lower_ascii(std::string text);

}  // namespace gradmill::table
