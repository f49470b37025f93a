#include "table/unicode.h"

#include <utf8proc.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <memory>

#include "base/plain_text.h"
#include "table/text_input.h"

namespace gradmill::table {
namespace {

/// Returns whether the text is valid, and has only code points below U+0300, which never combine.
bool is_latin(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char byte) { return byte < 0xCC; }) && is_utf8(text);
}

std::string mapped_text(std::string_view text, unsigned options) {
  std::uint8_t* mapped = nullptr;
  const auto bytes =
      utf8proc_map(reinterpret_cast<const std::uint8_t*>(text.data()),
                   std::ssize(text),
                   &mapped,
                   static_cast<utf8proc_option_t>(UTF8PROC_STABLE | UTF8PROC_COMPOSE | options));
  const std::unique_ptr<std::uint8_t, decltype(&std::free)> owner(mapped, &std::free);
  return bytes < 0
             ? plain_line(text)
             : std::string(reinterpret_cast<const char*>(mapped), static_cast<std::size_t>(bytes));
}

}  // namespace

bool is_ascii(std::string_view text) {
  std::uint64_t bits = 0;
  for (; text.size() >= sizeof bits; text.remove_prefix(sizeof bits)) {
    std::uint64_t word = 0;
    std::memcpy(&word, text.data(), sizeof word);
    bits |= word;
  }
  for (const char byte : text) {
    bits |= static_cast<unsigned char>(byte);
  }
  return (bits & 0x8080'8080'8080'8080) == 0;
}

std::string normalized_text(std::string_view text) {
  return is_latin(text) ? std::string(text) : mapped_text(text, 0);
}

std::string folded_case(std::string_view text) {
  return is_ascii(text) ? to_lower_ascii(std::string(text))
                        : mapped_text(text, UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
}

}  // namespace gradmill::table
