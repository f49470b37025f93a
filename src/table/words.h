// Splits free text into words. All functions are thread-safe, and skip invalid UTF-8.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::table {

/// A lower-case run of letters, marks and digits, or a single emoji.
struct Word {
  std::string text;
  /// Whether its script does not separate words, as in Chinese, so that it may be a whole phrase.
  bool is_unspaced = false;
};

/// Returns the words of `text` in order.
[[nodiscard]] std::vector<Word> split_words(std::string_view text);

/// Returns whether `text` has at least `length` emoji or letters of scripts without spaces. They
/// must outnumber its digits, which rules out serial numbers with a prefix.
[[nodiscard]] bool is_unspaced_text(std::string_view text, std::size_t length);

}  // namespace gradmill::table
