// Turns the bytes of a text file into UTF-8.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"
#include "table/byte_input.h"
#include "table/read_options.h"

namespace gradmill::table {

/// Counts line endings (LF, CRLF or CR), stopping at `most`.
inline std::uint64_t count_line_endings(std::string_view text, std::uint64_t most = UINT64_MAX) {
  std::uint64_t count = 0;
  char last = 0;
  for (const char byte : text) {
    count += byte == '\r' || (byte == '\n' && last != '\r') ? 1 : 0;
    if (count == most) {
      break;
    }
    last = byte;
  }
  return count;
}

/// Throws Error(kInvalidInput) if `bytes`, which has not been read, starts like a known format that
/// is not delimited text, such as XLSX, Parquet or JSON.
void reject_other_formats(const ByteInput& bytes);

class Converter;

/// Reads a text file in chunks of UTF-8, without its byte-order mark. Not thread-safe.
class TextInput {
 public:
  /// The encoding is that of a byte-order mark, or else TextFormat::encoding, or else UTF-8.
  /// `bytes` must outlive this object. Throws Error(kInvalidInput) if the input is binary.
  explicit TextInput(ByteInput& bytes, const ReadOptions& options = {});
  TextInput(const TextInput&) = delete;
  TextInput& operator=(const TextInput&) = delete;
  ~TextInput();

  /// Appends the next chunk to `text`, adding a final newline if the file lacks one. Returns false
  /// at end of file. Throws Error(kInvalidInput) on an I/O error or invalid gzip data or text.
  /// `line` is the number of the line on which `text` starts.
  bool read(std::string& text, std::uint64_t line);

  /// Returns whether the text is converted from another encoding.
  [[nodiscard]] bool converts() const { return converter_ != nullptr; }

 private:
  /// Appends the next chunk up to its first invalid byte. Returns false at the end of the file.
  bool decode_chunk(std::string& text);

  ByteInput& bytes_;
  std::string encoding_;
  std::unique_ptr<Converter> converter_;  // Null for UTF-8.
  bool doubts_encoding_ = false;  // It is a model's, and no character beyond ASCII has come yet.
  std::string rest_;              // An incomplete character from the end of the previous chunk.
  bool is_invalid_ = false;
  std::string first_;  // The first chunk, read early for format detection.
  char last_ = '\n';   // The last character returned by read().
};

/// Returns `text` if it is valid UTF-8, and otherwise with its invalid bytes escaped like \xe9.
[[nodiscard]] std::string to_utf8(std::string text);

/// If `error` asks for the option `encoding`, which a request lacks, throws it with `advice`
/// instead.
void replace_encoding_remedy(const Error& error, std::string_view advice = "");

/// Converts UTF-32, NumPy's string encoding, to UTF-8. Stops at the first invalid code point.
[[nodiscard]] std::string utf32_to_utf8(std::string text, bool is_big_endian);

/// Converts ASCII letters to lower case, independently of the locale.
[[nodiscard]] std::string to_lower_ascii(std::string text);

}  // namespace gradmill::table
