#include "base/plain_text.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstdint>

#include <fmt/core.h>

namespace gradmill {
namespace {

/// A decoded character, or one byte that is not valid UTF-8.
struct Character {
  std::int32_t code = -1;  ///< Negative if invalid.
  std::size_t bytes = 1;
};

Character first_character(std::string_view text) {
  if (!text.empty() && static_cast<unsigned char>(text.front()) < 0x80) {
    return {static_cast<unsigned char>(text.front()), 1};
  }
  std::int32_t code = 0;
  const auto bytes =
      utf8proc_iterate(reinterpret_cast<const std::uint8_t*>(text.data()), std::ssize(text), &code);
  return bytes > 0 ? Character{code, static_cast<std::size_t>(bytes)} : Character{};
}

/// Returns whether a joiner can affect the character: an emoji, or part of a script such as Arabic
/// or Devanagari. Between Latin or Chinese letters it would only make two names look alike.
bool is_joinable(std::int32_t code) {
  constexpr std::int32_t kFirstArabic = 0x0600;
  switch (utf8proc_category(code)) {
    case UTF8PROC_CATEGORY_LU:
    case UTF8PROC_CATEGORY_LL:
    case UTF8PROC_CATEGORY_CF:
      return false;
    case UTF8PROC_CATEGORY_LO:
      return code >= kFirstArabic && utf8proc_charwidth(code) < 2;
    default:
      return code >= kFirstArabic;
  }
}

/// Returns whether `code` is a joiner or presentation selector that changes its neighbours' shape.
bool shapes_neighbours(std::int32_t previous, std::int32_t code, std::string_view rest) {
  if (code == U'\uFE0E' || code == U'\uFE0F') {
    const bool is_keycap =
        previous == '#' || previous == '*' || (previous >= '0' && previous <= '9');
    const bool is_in_symbol_block = previous >= 0x2030 && previous < 0x3300;
    return is_keycap || is_in_symbol_block || utf8proc_category(previous) == UTF8PROC_CATEGORY_SO ||
           utf8proc_get_property(previous)->boundclass == UTF8PROC_BOUNDCLASS_EXTENDED_PICTOGRAPHIC;
  }
  return (code == U'\u200C' || code == U'\u200D') && is_joinable(previous) &&
         is_joinable(first_character(rest).code);
}

/// In ascending order of harm.
enum class CharacterClass { kPlain, kInvisible, kControl, kInvalid };

CharacterClass classify(std::int32_t previous, std::int32_t code, std::string_view rest) {
  if (code < 0) {
    return CharacterClass::kInvalid;
  }
  if ((code >= ' ' && code <= '~') || shapes_neighbours(previous, code, rest)) {
    return CharacterClass::kPlain;
  }
  const utf8proc_property_t& property = *utf8proc_get_property(code);
  if (property.category == UTF8PROC_CATEGORY_CC) {
    return CharacterClass::kControl;
  }
  const bool is_noncharacter = code % 0x10000 >= 0xFFFE;
  if (property.ignorable == 0 && property.boundclass != UTF8PROC_BOUNDCLASS_CONTROL &&
      !is_noncharacter) {
    return CharacterClass::kPlain;
  }
  // The General Punctuation block has the line separators and the bidirectional controls.
  const bool is_layout = (code >= 0x2000 && code <= 0x206F) || code == U'\uFEFF';
  return is_layout ? CharacterClass::kControl : CharacterClass::kInvisible;
}

CharacterClass worst_class(std::string_view text) {
  CharacterClass worst = CharacterClass::kPlain;
  for (std::int32_t previous = 0; !text.empty();) {
    const Character character = first_character(text);
    text.remove_prefix(character.bytes);
    worst = std::max(worst, classify(previous, character.code, text));
    previous = character.code;
  }
  return worst;
}

std::string escape_sequence(std::int32_t code, char first_byte) {
  if (code < ' ' || code == '\\') {
    return fmt::format("\\x{:02x}", static_cast<unsigned char>(first_byte));
  }
  if (code < 0x10000) {
    return fmt::format("\\u{:04x}", code);
  }
  return fmt::format(
      "\\u{:04x}\\u{:04x}", 0xD800 + (code - 0x10000) / 0x400, 0xDC00 + code % 0x400);
}

bool starts_with_escape_sequence(std::string_view text) {
  const std::size_t digits = text.starts_with("\\x") ? 2 : text.starts_with("\\u") ? 4 : 0;
  const std::string_view number = text.substr(std::min<std::size_t>(2, text.size()), digits);
  return digits > 0 && number.size() == digits &&
         number.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

enum class Escaping { kLine, kLines, kValue };

std::string escape_text(std::string_view text, Escaping mode) {
  if (std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~' && c != '\\'; })) {
    return std::string(text);
  }
  std::string result;
  result.reserve(text.size());
  for (std::int32_t previous = 0; !text.empty();) {
    const auto [code, bytes] = first_character(text);
    const bool is_allowed =
        classify(previous, code, text.substr(bytes)) == CharacterClass::kPlain ||
        (mode == Escaping::kLines && code == '\n');
    if (is_allowed && !(mode == Escaping::kValue && starts_with_escape_sequence(text))) {
      result += text.substr(0, bytes);
      previous = code;
    } else {
      result += escape_sequence(code, text.front());
      previous = 0;
    }
    text.remove_prefix(bytes);
  }
  return result;
}

std::size_t display_width(const Character& character) {
  return character.code < 0x80 ? 1 : static_cast<std::size_t>(utf8proc_charwidth(character.code));
}

/// Returns the longest prefix of whole characters whose sizes add up to at most `limit`.
std::string_view longest_prefix(std::string_view text, std::size_t limit, const auto& size_of) {
  std::size_t end = 0;
  while (end < text.size()) {
    const Character character = first_character(text.substr(end));
    if (size_of(character) > limit) {
      break;
    }
    limit -= size_of(character);
    end += character.bytes;
  }
  return text.substr(0, end);
}

}  // namespace

std::size_t utf8_prefix(std::string_view text) {
  std::size_t bytes = 0;
  while (bytes < text.size()) {
    const Character character = first_character(text.substr(bytes));
    if (character.code < 0) {
      break;
    }
    bytes += character.bytes;
  }
  return bytes;
}

bool is_utf8(std::string_view text) { return utf8_prefix(text) == text.size(); }

bool has_controls(std::string_view text) { return worst_class(text) >= CharacterClass::kControl; }

bool is_plain_text(std::string_view text) { return worst_class(text) == CharacterClass::kPlain; }

std::string plain_line(std::string_view text) { return escape_text(text, Escaping::kLine); }

std::string plain_lines(std::string_view text) { return escape_text(text, Escaping::kLines); }

std::string plain_value(std::string_view value) { return escape_text(value, Escaping::kValue); }

std::string quoted_value(std::string_view value, std::size_t bytes_max) {
  const std::string_view shown =
      longest_prefix(value, bytes_max, [](const Character& character) { return character.bytes; });
  return fmt::format("'{}{}'", plain_value(shown), shown.size() < value.size() ? "..." : "");
}

std::string as_argument(std::string_view name) {
  std::string plain = plain_line(name);
  if (plain.find_first_of(" !\"#$&'()*;<>?[\\]`{|}~") == std::string::npos) {
    return plain;
  }
  std::string quoted = "'";
  for (const char byte : plain) {
    quoted += byte == '\'' ? "'\\''" : std::string(1, byte);
  }
  return quoted + "'";
}

std::size_t columns_of(std::string_view text) {
  std::size_t columns = 0;
  while (!text.empty()) {
    const Character character = first_character(text);
    columns += display_width(character);
    text.remove_prefix(character.bytes);
  }
  return columns;
}

std::string_view cut_to_columns(std::string_view text, std::size_t columns) {
  return longest_prefix(text, columns, display_width);
}

}  // namespace gradmill
