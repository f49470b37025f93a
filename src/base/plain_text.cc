#include "base/plain_text.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>

namespace gradmill {
namespace {

/// The first character of a text.
struct Character {
  char32_t code = 0;
  std::size_t bytes = 0;
};

/// Nothing if `text`, which is not empty, does not begin with UTF-8.
std::optional<Character> first_character(std::string_view text) {
  const auto byte = [&](std::size_t n) { return static_cast<unsigned char>(text[n]); };
  const unsigned char lead = byte(0);
  if (lead < 0x80) {
    return Character{lead, 1};
  }
  const std::size_t bytes = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2;
  if (lead < 0xC2 || lead > 0xF4 || text.size() < bytes) {
    return std::nullopt;
  }
  char32_t code = lead & (0x7FU >> bytes);
  for (std::size_t n = 1; n < bytes; ++n) {
    if ((byte(n) & 0xC0U) != 0x80) {
      return std::nullopt;
    }
    code = code << 6U | (byte(n) & 0x3FU);
  }
  const bool overlong = code < (bytes == 4 ? 0x10000U : bytes == 3 ? 0x800U : 0x80U);
  const bool surrogate = code >= 0xD800 && code < 0xE000;
  if (overlong || surrogate || code > 0x10FFFF) {
    return std::nullopt;
  }
  return Character{code, bytes};
}

struct Range {
  char32_t first;
  char32_t last;
};

bool is_in(char32_t code, std::span<const Range> ranges) {
  const auto range = std::partition_point(
      ranges.begin(), ranges.end(), [&](const Range& one) { return one.last < code; });
  return range != ranges.end() && range->first <= code;
}

/// What ends lines, commands terminals or turns the direction of writing, and joiners.
constexpr std::array<Range, 6> kControls = {{
    {0x0000, 0x001F},
    {0x007F, 0x009F},
    {0x200B, 0x200F},
    {0x2028, 0x202E},
    {0x2060, 0x206F},
    {0xFEFF, 0xFEFF},
}};

/// What else has no shape of its own, and hides or misleads.
constexpr std::array<Range, 19> kShapeless = {{
    {0x00AD, 0x00AD},   {0x034F, 0x034F},   {0x061C, 0x061C},     {0x115F, 0x1160},
    {0x17B4, 0x17B5},   {0x180B, 0x180F},   {0x3164, 0x3164},     {0xFDD0, 0xFDEF},
    {0xFE00, 0xFE0F},   {0xFFA0, 0xFFA0},   {0xFFF0, 0xFFFB},     {0xFFFE, 0xFFFF},
    {0x13430, 0x13440}, {0x1BCA0, 0x1BCA3}, {0x1D173, 0x1D17A},   {0x1FFFE, 0x1FFFF},
    {0x2FFFE, 0x2FFFF}, {0xE0000, 0xE0FFF}, {0x10FFFE, 0x10FFFF},
}};

/// Accents and other marks that share the place of the character before them.
constexpr std::array<Range, 35> kMarks = {{
    {0x0300, 0x036F},   {0x0483, 0x0489},   {0x0591, 0x05BD},   {0x05BF, 0x05BF},
    {0x05C1, 0x05C2},   {0x05C4, 0x05C5},   {0x0610, 0x061A},   {0x064B, 0x065F},
    {0x0670, 0x0670},   {0x06D6, 0x06DC},   {0x06DF, 0x06E4},   {0x06E7, 0x06E8},
    {0x06EA, 0x06ED},   {0x0900, 0x0902},   {0x093A, 0x093A},   {0x093C, 0x093C},
    {0x0941, 0x0948},   {0x094D, 0x094D},   {0x0951, 0x0957},   {0x0E31, 0x0E31},
    {0x0E34, 0x0E3A},   {0x0E47, 0x0E4E},   {0x1160, 0x11FF},   {0x1AB0, 0x1AFF},
    {0x1DC0, 0x1DFF},   {0x200C, 0x200D},   {0x20D0, 0x20F0},   {0x302A, 0x302D},
    {0x3099, 0x309A},   {0xFE00, 0xFE0F},   {0xFE20, 0xFE2F},   {0x1D165, 0x1D169},
    {0x1D16D, 0x1D172}, {0x1F3FB, 0x1F3FF}, {0xE0100, 0xE01EF},
}};

/// Chinese, Japanese, Korean and emoji.
constexpr std::array<Range, 28> kWide = {{
    {0x1100, 0x115F},   {0x231A, 0x231B},   {0x2329, 0x232A},   {0x23E9, 0x23EC},
    {0x23F0, 0x23F0},   {0x23F3, 0x23F3},   {0x25FD, 0x25FE},   {0x2614, 0x2615},
    {0x2648, 0x2653},   {0x26AA, 0x26AB},   {0x26BD, 0x26BE},   {0x2705, 0x2705},
    {0x2728, 0x2728},   {0x274C, 0x274C},   {0x2753, 0x2757},   {0x2E80, 0x303E},
    {0x3041, 0x33FF},   {0x3400, 0x4DBF},   {0x4E00, 0xA4CF},   {0xA960, 0xA97F},
    {0xAC00, 0xD7A3},   {0xF900, 0xFAFF},   {0xFE30, 0xFE6F},   {0xFF00, 0xFF60},
    {0x1F191, 0x1F19A}, {0x1F200, 0x1F265}, {0x1F300, 0x1FAFF}, {0x20000, 0x3FFFD},
}};

/// Signs and emoji that a selector of their form may follow.
constexpr std::array<Range, 9> kSigns = {{
    {'#', '#'},
    {'*', '*'},
    {'0', '9'},
    {0x00A9, 0x00A9},
    {0x00AE, 0x00AE},
    {0x203C, 0x2049},
    {0x2100, 0x2BFF},
    {0x3030, 0x3299},
    {0x1F000, 0x1FAFF},
}};

/// What joiners stand between: letters from Arabic to Burmese, Khmer and Mongolian, and symbols.
constexpr std::array<Range, 4> kJoined = {
    {{0x0600, 0x109F}, {0x1780, 0x18AF}, {0x2190, 0x2BFF}, {0x1F000, 0x1FAFF}}};

/// Whether `code`, which has no shape, gives one to its neighbours. Between others, as Latin
/// letters, it would only make two names look alike.
bool shapes_neighbours(char32_t before, char32_t code, std::string_view after) {
  constexpr char32_t kTextForm = 0xFE0E;
  constexpr char32_t kEmojiForm = 0xFE0F;
  if (code == kTextForm || code == kEmojiForm) {
    return is_in(before, kSigns);
  }
  const bool joins = code == 0x200C || code == 0x200D;
  if (!joins || after.empty() || !(before == kEmojiForm || is_in(before, kJoined))) {
    return false;
  }
  const std::optional<Character> next = first_character(after);
  return next && is_in(next->code, kJoined);
}

/// The character at the beginning of `text`, if it is plain behind `before`.
std::optional<Character> plain_character(char32_t before, std::string_view text) {
  const std::optional<Character> character = first_character(text);
  if (!character || (character->code >= ' ' && character->code <= '~') ||
      !(is_in(character->code, kControls) || is_in(character->code, kShapeless)) ||
      shapes_neighbours(before, character->code, text.substr(character->bytes))) {
    return character;
  }
  return std::nullopt;
}

void append_hex(std::string& to, char32_t value, unsigned digits) {
  static constexpr std::string_view kDigits = "0123456789abcdef";
  while (digits-- > 0) {
    to += kDigits[(value >> (4 * digits)) & 15U];
  }
}

/// Writes out the first character of `text` and returns its bytes.
std::size_t write_out(std::string& to, std::string_view text) {
  const std::optional<Character> character = first_character(text);
  if (!character || character->code < 0x20 || character->code == '\\') {
    to += "\\x";
    append_hex(to, static_cast<unsigned char>(text.front()), 2);
    return 1;
  }
  char32_t code = character->code;
  if (code >= 0x10000) {
    code -= 0x10000;
    to += "\\u";
    append_hex(to, 0xD800 + (code >> 10U), 4);
    code = 0xDC00 + (code & 0x3FFU);
  }
  to += "\\u";
  append_hex(to, code, 4);
  return character->bytes;
}

/// Whether `text` begins as write_out() writes.
bool looks_written_out(std::string_view text) {
  const std::size_t digits = text.starts_with("\\x") ? 2 : text.starts_with("\\u") ? 4 : 0;
  const std::string_view number = text.substr(std::min<std::size_t>(2, text.size()), digits);
  return digits > 0 && number.size() == digits &&
         number.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

using Rule = bool (*)(std::string_view);

bool never(std::string_view /*text*/) { return false; }

bool begins_with_end_of_line(std::string_view text) { return text.front() == '\n'; }

/// `text` with everything written out that is not plain, but for what `stays`, and, though it is
/// plain, what `goes`. Both rules see the rest of the text and decide on its first character.
std::string written(std::string_view text, Rule stays, Rule goes) {
  std::string to;
  to.reserve(text.size());
  char32_t before = 0;
  while (!text.empty()) {
    std::optional<Character> kept = plain_character(before, text);
    if (stays(text)) {
      kept = first_character(text);
    } else if (goes(text)) {
      kept.reset();
    }
    before = kept ? kept->code : 0;
    if (kept) {
      to += text.substr(0, kept->bytes);
    }
    text.remove_prefix(kept ? kept->bytes : write_out(to, text));
  }
  return to;
}

std::size_t columns_of(char32_t code) {
  return is_in(code, kMarks) ? 0 : is_in(code, kWide) ? 2 : 1;
}

}  // namespace

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::optional<Character> character = first_character(text);
    if (!character) {
      return false;
    }
    text.remove_prefix(character->bytes);
  }
  return true;
}

bool has_controls(std::string_view text) {
  char32_t before = 0;
  while (!text.empty()) {
    const Character character = first_character(text).value_or(Character{0, 1});
    if (is_in(character.code, kControls) && !plain_character(before, text)) {
      return true;
    }
    before = character.code;
    text.remove_prefix(character.bytes);
  }
  return false;
}

bool is_plain_text(std::string_view text) {
  char32_t before = 0;
  while (!text.empty()) {
    const std::optional<Character> character = plain_character(before, text);
    if (!character) {
      return false;
    }
    before = character->code;
    text.remove_prefix(character->bytes);
  }
  return true;
}

std::string plain_line(std::string_view text) { return written(text, never, never); }

std::string plain_lines(std::string_view text) {
  return written(text, begins_with_end_of_line, never);
}

std::string plain_value(std::string_view value) { return written(value, never, looks_written_out); }

std::string quoted_value(std::string_view value, std::size_t bytes_max) {
  std::string_view shown = value.substr(0, bytes_max);
  // Not in the middle of a character.
  for (std::size_t n = 1; n < 4 && n <= shown.size() && shown.size() < value.size(); ++n) {
    const std::size_t start = shown.size() - n;
    const std::optional<Character> last = first_character(value.substr(start));
    if (last && last->bytes > n) {
      shown = shown.substr(0, start);
      break;
    }
  }
  return "'" + plain_value(shown) + (shown.size() < value.size() ? "...'" : "'");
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
    const Character character = first_character(text).value_or(Character{'?', 1});
    columns += columns_of(character.code);
    text.remove_prefix(character.bytes);
  }
  return columns;
}

std::string_view cut_to_columns(std::string_view text, std::size_t columns) {
  std::size_t end = 0;
  while (end < text.size()) {
    const Character character = first_character(text.substr(end)).value_or(Character{'?', 1});
    const std::size_t wide = columns_of(character.code);
    if (wide > columns) {
      break;
    }
    columns -= wide;
    end += character.bytes;
  }
  return text.substr(0, end);
}

}  // namespace gradmill
