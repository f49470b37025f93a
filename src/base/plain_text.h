// Escapes untrusted text for terminals, logs and messages.
//
// Plain text is valid UTF-8 without control, bidirectional or invisible characters, except for the
// joiners that scripts and emoji need. ASCII controls and invalid bytes are escaped like \x1b, and
// other characters like \u202e, so that escaped JSON remains valid JSON.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace gradmill {

/// Returns the number of bytes of `text` before its first invalid or incomplete UTF-8 character.
[[nodiscard]] std::size_t utf8_prefix(std::string_view text);
[[nodiscard]] bool is_utf8(std::string_view text);

/// Returns whether `text` has invalid UTF-8, control characters, line separators, zero-width spaces
/// or bidirectional controls. Other invisible characters, such as soft hyphens, do not count.
[[nodiscard]] bool has_controls(std::string_view text);

/// Returns whether `text` is a single line of plain text.
[[nodiscard]] bool is_plain_text(std::string_view text);

/// Escapes everything that is not plain text, including newlines. Idempotent.
[[nodiscard]] std::string plain_line(std::string_view text);

/// Like plain_line(), but keeps newlines.
[[nodiscard]] std::string plain_lines(std::string_view text);

/// Like plain_line(), but distinct values stay distinct: a backslash is escaped if it appears to
/// start an escape sequence.
[[nodiscard]] std::string plain_value(std::string_view value);

/// Returns plain_value() in single quotes, after truncating `value` to at most `bytes_max` bytes.
[[nodiscard]] std::string quoted_value(std::string_view value, std::size_t bytes_max);

/// Returns plain_line(), quoted for a shell if necessary. Use it in suggested commands.
[[nodiscard]] std::string as_argument(std::string_view name);

/// Returns the display width of plain text: 2 per wide character and 0 per combining mark.
[[nodiscard]] std::size_t columns_of(std::string_view text);

/// Returns the longest prefix of plain text whose display width is at most `columns`.
[[nodiscard]] std::string_view cut_to_columns(std::string_view text, std::size_t columns);

}  // namespace gradmill
