// TF-IDF features of free text: words, word pairs, and character 3-grams and 4-grams within words.
// In scripts without spaces, each character and each pair of characters counts as a word.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/table.h"

namespace gradmill::table {

/// The encoding of a text column as a bag of n-grams. Thread-safe once fitted.
struct NgramInput {
  static constexpr std::uint32_t kSlotsMax = 16'384;

  std::vector<std::string> terms{};  ///< Sorted bytewise. A term's id is its index plus 1.
  std::vector<float> idf{};          ///< The inverse document frequency of each term.
  std::uint32_t slots = 1;           ///< A text with more terms keeps words first, then rare terms.

  /// Keeps the `terms_max` most frequent terms that occur in at least two of `rows`. A long
  /// column is sampled by content, so the order of the rows does not matter. If most texts are
  /// long, only words are kept.
  [[nodiscard]] static NgramInput fitted(const Column& column,
                                         std::span<const std::uint32_t> rows,
                                         std::uint32_t terms_max);

  /// Writes `slots` (id, weight) pairs in id order, padded with zeros. The weights have unit norm.
  void encode(std::string_view text, std::span<float> pairs) const;

  friend bool operator==(const NgramInput&, const NgramInput&) = default;
};

}  // namespace gradmill::table
