// Helpers shared by the text parsers: line splitting, trimming, and quoting for error messages.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gradmill::formats {

/// Quotes untrusted text for an error message, truncating it to 40 bytes and escaping unprintable
/// characters.
[[nodiscard]] std::string in_quotes(std::string_view text);

/// Returns `text` without leading and trailing spaces and tabs.
[[nodiscard]] std::string_view trimmed(std::string_view text);

/// Iterates over the lines of a string, skipping a leading byte-order mark. Lines end with LF or
/// CRLF; a lone CR is treated as an ordinary character.
class LineReader {
 public:
  /// Creates a reader over the lines of `text`, which must outlive the reader and the returned
  /// lines.
  explicit LineReader(std::string_view text);
  /// Returns the next line without its terminator, or nullopt at the end of the input.
  [[nodiscard]] std::optional<std::string_view> next();
  /// Returns the 1-based number of the line most recently returned by next().
  [[nodiscard]] std::uint64_t number() const { return number_; }

 private:
  std::string_view rest_;
  std::uint64_t number_ = 0;
};

}  // namespace gradmill::formats
