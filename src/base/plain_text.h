// Text from elsewhere, made fit for terminals, logs and messages.
//
// Plain is what a reader sees as it is: UTF-8 without controls, without characters that turn the
// direction of writing, and without invisible ones, except joiners where scripts and emoji have
// them. All else is written out: \x1b for a control of ASCII and for a byte that is no UTF-8,
// \u202e for others, in the spelling of JSON, so that a string of JSON stays one.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace gradmill {

[[nodiscard]] bool is_utf8(std::string_view text);

/// Whether something in it is no UTF-8, ends a line, commands a terminal or turns the direction of
/// writing. What is only invisible does not count.
[[nodiscard]] bool has_controls(std::string_view text);

/// Whether all of it is plain, on one line.
[[nodiscard]] bool is_plain_text(std::string_view text);

/// `text` on one line, what is not plain written out. Doing it twice changes nothing.
[[nodiscard]] std::string plain_line(std::string_view text);

/// As plain_line(), but the ends of lines stay.
[[nodiscard]] std::string plain_lines(std::string_view text);

/// As plain_line(), for a single value: different values stay different, since a backslash that
/// would look like the beginning of a character written out is written out itself.
[[nodiscard]] std::string plain_value(std::string_view value);

/// `value` as plain_value() has it in single quotes, cut after `bytes_max` bytes or a little less.
[[nodiscard]] std::string quoted_value(std::string_view value, std::size_t bytes_max);

/// A name as part of a command that people are advised to run: as plain_line() has it, and in
/// quotes where a shell needs them.
[[nodiscard]] std::string as_argument(std::string_view name);

/// The columns that plain text takes on a terminal: two for a wide character, none for an accent.
[[nodiscard]] std::size_t columns_of(std::string_view text);

/// As much of the beginning of plain text as fits in so many columns.
[[nodiscard]] std::string_view cut_to_columns(std::string_view text, std::size_t columns);

}  // namespace gradmill
