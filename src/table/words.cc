#include "table/words.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

namespace gradmill::table {
namespace {

enum class CharacterKind { kSeparator, kSpaced, kUnspaced, kEmoji };

/// utf8proc lacks the Script property, so these are ranges of Unicode blocks.
constexpr auto kUnspacedBlocks = std::to_array<std::pair<std::int32_t, std::int32_t>>({
    {0x0E00, 0x109F},    // Thai, Lao, Tibetan, Myanmar
    {0x1780, 0x17FF},    // Khmer
    {0x1950, 0x1BBF},    // Tai scripts, Balinese, Sundanese
    {0x3000, 0xA4CF},    // Kana, Bopomofo, Han, Yi
    {0xA980, 0xAADF},    // Javanese, Cham, Tai Viet
    {0xAC00, 0xD7FF},    // Hangul, which attaches particles to its words
    {0xF900, 0xFAFF},    // Han compatibility ideographs
    {0xFF66, 0xFF9F},    // Half-width Katakana
    {0x20000, 0x3FFFF},  // Han extensions
});

/// Removes the first character of a non-empty text and returns it. An invalid byte gives a space.
std::int32_t take_code_point(std::string_view& text) {
  utf8proc_int32_t code = 0;
  const utf8proc_ssize_t bytes =
      utf8proc_iterate(reinterpret_cast<const std::uint8_t*>(text.data()), std::ssize(text), &code);
  text.remove_prefix(bytes > 0 ? static_cast<std::size_t>(bytes) : 1);
  return bytes > 0 ? code : ' ';
}

CharacterKind character_kind(std::int32_t code) {
  const utf8proc_property_t& property = *utf8proc_get_property(code);
  const bool is_in_word =
      property.category >= UTF8PROC_CATEGORY_LU && property.category <= UTF8PROC_CATEGORY_NO;
  if (code < kUnspacedBlocks.front().first) {
    return is_in_word ? CharacterKind::kSpaced : CharacterKind::kSeparator;
  }
  // The range includes emoji that are newer than the library's tables.
  if (property.category == UTF8PROC_CATEGORY_SO ||
      property.boundclass == UTF8PROC_BOUNDCLASS_EXTENDED_PICTOGRAPHIC ||
      (code >= 0x1F400 && code <= 0x1FAFF)) {
    return code == 0xFFFD ? CharacterKind::kSeparator : CharacterKind::kEmoji;  // A decoding error.
  }
  if (!is_in_word || property.ignorable != 0) {  // Such as the variation selector of an emoji.
    return CharacterKind::kSeparator;
  }
  const auto has_code = [&](const auto& block) {
    return code >= block.first && code <= block.second;
  };
  return std::ranges::any_of(kUnspacedBlocks, has_code) ? CharacterKind::kUnspaced
                                                        : CharacterKind::kSpaced;
}

}  // namespace

std::vector<Word> split_words(std::string_view text) {
  std::vector<Word> words;
  for (CharacterKind kind = CharacterKind::kSeparator; !text.empty();) {
    const std::int32_t code = take_code_point(text);
    const CharacterKind previous = std::exchange(kind, character_kind(code));
    if (kind == CharacterKind::kSeparator) {
      continue;
    }
    if (kind != previous || kind == CharacterKind::kEmoji) {
      words.push_back({"", kind == CharacterKind::kUnspaced});
    }
    std::array<std::uint8_t, 4> lower{};
    const utf8proc_ssize_t size = utf8proc_encode_char(utf8proc_tolower(code), lower.data());
    words.back().text.append(reinterpret_cast<const char*>(lower.data()),
                             static_cast<std::size_t>(size));
  }
  return words;
}

bool is_unspaced_text(std::string_view text, std::size_t length) {
  std::size_t unspaced = 0;
  std::size_t digits = 0;
  while (!text.empty()) {
    const std::int32_t code = take_code_point(text);
    const CharacterKind kind = character_kind(code);
    unspaced += kind == CharacterKind::kUnspaced || kind == CharacterKind::kEmoji ? 1U : 0U;
    digits += code >= '0' && code <= '9' ? 1U : 0U;
  }
  return unspaced >= length && unspaced > digits;
}

}  // namespace gradmill::table
