// TF-IDF features of free text: words, word pairs, and character 3-grams and 4-grams within words.
// In scripts without spaces, each character and each pair of characters counts as a word.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "table/table.h"

namespace gradmill::table {

/// A list of terms that holds only their hashes, so that a model does not quote its training texts.
/// Immutable. The hash is part of the model file format: XXH3, with the lowest bit set for words.
class HashedTerms {
 public:
  HashedTerms() = default;
  [[nodiscard]] static HashedTerms of(const std::vector<std::string>& terms);
  /// Parses text(). Throws Error(kInvalidInput) if it is malformed.
  [[nodiscard]] static HashedTerms from_text(std::string_view text);

  /// Returns 16 hexadecimal digits per term.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::size_t size() const { return hashes_.size(); }
  /// Returns the index of `term`, or nullopt if it is not in the list.
  [[nodiscard]] std::optional<std::size_t> find(std::string_view term) const;
  /// Returns whether a term is a word, rather than a pair of words or a character n-gram.
  [[nodiscard]] bool is_word(std::size_t index) const { return (hashes_[index] & 1U) != 0; }

  friend bool operator==(const HashedTerms&, const HashedTerms&) = default;

 private:
  explicit HashedTerms(std::vector<std::uint64_t> hashes);

  std::vector<std::uint64_t> hashes_;
  std::vector<std::pair<std::uint64_t, std::size_t>> sorted_;  // Each hash with its index.
};

/// The encoding of a text column as a bag of n-grams. Thread-safe once fitted.
struct NgramInput {
  static constexpr std::uint32_t kSlotsMax = 16'384;

  HashedTerms terms{};       ///< In the bytewise order of the terms. An id is an index plus 1.
  std::vector<float> idf{};  ///< The inverse document frequency of each term.
  std::uint32_t slots = 1;   ///< A text with more terms keeps words first, then heavy terms.
  /// Whether a term that occurs n times weighs (1 + ln n) times its IDF. In the models of versions
  /// 0.3 and 0.4, it weighs its IDF.
  bool counts_terms = true;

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
