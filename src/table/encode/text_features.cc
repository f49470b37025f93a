#include "table/encode/text_features.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <functional>
#include <ranges>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/checksum.h"
#include "base/error.h"
#include "base/secret_hash.h"
#include "ml/numerics/exact_math.h"
#include "table/words.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kNgramBytesMax = 48;
constexpr std::size_t kNgramSampleRows = 30'000;
constexpr std::size_t kNgramSampleBytes = 64U << 20U;
/// A text with more distinct terms is long. Only words can make a row wider than this.
constexpr std::uint32_t kShortTextTermsMax = 512;

bool is_word_term(std::string_view term) {
  return term.find_first_of("# ") == std::string_view::npos;
}

std::uint64_t term_hash(std::string_view term) {
  return (checksum(term) & ~std::uint64_t{1}) | (is_word_term(term) ? 1U : 0U);
}

/// Calls `use` for each occurrence of a term. The prefix '#' marks character n-grams.
template <class Use>
void for_each_ngram(std::string_view text, Use use) {
  const std::vector<Word> words = split_words(text);
  std::vector<std::size_t> boundaries;
  std::string term;
  for (std::size_t n = 0; n < words.size(); ++n) {
    use(words[n].text);
    if (n > 0) {
      use(words[n - 1].text + ' ' + words[n].text);
    }
    const std::string padded = ' ' + words[n].text + ' ';
    boundaries.clear();
    for (std::size_t at = 0; at <= padded.size(); ++at) {
      if ((static_cast<unsigned char>(padded[at]) & 0xC0U) != 0x80U) {  // Not a continuation byte.
        boundaries.push_back(at);
      }
    }
    for (std::size_t length = 1; words[n].is_unspaced && length <= 2; ++length) {
      for (std::size_t k = 1; k + length + 1 < boundaries.size(); ++k) {  // Without the padding.
        use(term.assign(padded, boundaries[k], boundaries[k + length] - boundaries[k]));
      }
    }
    for (std::size_t length = 3; length <= 4; ++length) {
      for (std::size_t k = 0; k + length < boundaries.size(); ++k) {
        use(term.assign(1, '#').append(
            padded, boundaries[k], boundaries[k + length] - boundaries[k]));
      }
    }
  }
}

/// Counts in how many texts each term occurs.
struct DocumentFrequencies {
  struct Count {
    std::uint32_t texts = 0;
    std::size_t last_text = 0;
  };
  std::unordered_map<std::string, Count, SecretHash> terms;
  std::vector<std::uint32_t> lengths;  ///< The number of distinct terms in each text.
  std::vector<std::uint32_t> words;    ///< How many of these terms are words.

  void add(std::string_view text) {
    lengths.push_back(0);
    words.push_back(0);
    for_each_ngram(text, [&](const std::string& term) {
      Count& count = terms[term];
      if (std::exchange(count.last_text, lengths.size()) != lengths.size()) {
        ++count.texts;
        ++lengths.back();
        words.back() += is_word_term(term) ? 1U : 0U;
      }
    });
  }
};

std::uint32_t length_percentile(std::vector<std::uint32_t> lengths, std::size_t percent) {
  std::ranges::sort(lengths);
  return lengths.empty() ? 0 : lengths[lengths.size() * percent / 100];
}

/// Returns n such that every nth text gives a sample whose terms fit in memory.
std::size_t text_sample_stride(const TextPool& texts) {
  std::size_t bytes = 0;
  for (std::uint32_t n = 0; n < texts.size(); ++n) {
    bytes += texts[n].size();
  }
  return 1 + std::max(texts.size() / kNgramSampleRows, bytes / kNgramSampleBytes);
}

}  // namespace

HashedTerms::HashedTerms(std::vector<std::uint64_t> hashes) : hashes_(std::move(hashes)) {
  sorted_.reserve(hashes_.size());
  for (const std::uint64_t hash : hashes_) {
    sorted_.emplace_back(hash, sorted_.size());
  }
  std::ranges::sort(sorted_);
}

HashedTerms HashedTerms::of(const std::vector<std::string>& terms) {
  std::vector<std::uint64_t> hashes(terms.size());
  std::ranges::transform(terms, hashes.begin(), term_hash);
  return HashedTerms(std::move(hashes));
}

HashedTerms HashedTerms::from_text(std::string_view text) {
  constexpr std::size_t kDigits = 16;
  bool is_valid = text.size() % kDigits == 0;
  std::vector<std::uint64_t> hashes(text.size() / kDigits);
  for (std::size_t n = 0; n < hashes.size(); ++n) {
    const char* const first = text.data() + n * kDigits;
    is_valid &= std::from_chars(first, first + kDigits, hashes[n], 16).ptr == first + kDigits;
  }
  require_input(is_valid, "the model's encoder is corrupt");
  return HashedTerms(std::move(hashes));
}

std::string HashedTerms::text() const { return fmt::format("{:016x}", fmt::join(hashes_, "")); }

std::optional<std::size_t> HashedTerms::find(std::string_view term) const {
  const std::uint64_t hash = term_hash(term);
  const auto found =
      std::ranges::lower_bound(sorted_, hash, {}, &std::pair<std::uint64_t, std::size_t>::first);
  return found != sorted_.end() && found->first == hash ? std::optional(found->second)
                                                        : std::nullopt;
}

NgramInput NgramInput::fitted(const Column& column,
                              std::span<const std::uint32_t> rows,
                              std::uint32_t terms_max) {
  const std::size_t stride = text_sample_stride(column.texts);
  DocumentFrequencies frequencies;
  for (const std::uint32_t row : rows) {
    const Cell cell = column.cells[row];
    if (cell.is_text() ? column.texts.key(cell.text()) % stride == 0 : cell.is_number()) {
      frequencies.add(column.format_cell(cell));
    }
  }
  // In long texts, pairs and character n-grams would crowd out the words.
  const bool keeps_only_words = length_percentile(frequencies.lengths, 50) > kShortTextTermsMax;
  std::vector<std::pair<std::string_view, std::uint32_t>> kept;
  for (const auto& [term, count] : frequencies.terms) {
    if (count.texts >= 2 && term.size() <= kNgramBytesMax &&
        (!keeps_only_words || is_word_term(term))) {
      kept.emplace_back(term, count.texts);
    }
  }
  std::sort(kept.begin(), kept.end(), [](const auto& a, const auto& b) {
    return a.second != b.second ? a.second > b.second : a.first < b.first;
  });
  kept.resize(std::min<std::size_t>(kept.size(), terms_max));
  std::sort(kept.begin(), kept.end());

  NgramInput input;
  std::vector<std::string> terms;
  const std::vector<std::uint32_t>& lengths = frequencies.lengths;
  for (const auto& [term, texts] : kept) {
    terms.emplace_back(term);
    const double weight = 1 + ml::exact_log(static_cast<double>(1 + lengths.size()) / (1 + texts));
    input.idf.push_back(static_cast<float>(std::round(weight * 32) / 32));  // Short in JSON.
  }
  input.terms = HashedTerms::of(terms);
  if (!kept.empty()) {
    // Every row is padded to this length, so a few long texts must not determine it.
    const auto vocabulary =
        static_cast<std::uint32_t>(std::min<std::size_t>(kept.size(), kSlotsMax));
    input.slots = std::clamp(length_percentile(frequencies.words, 99), 1U, vocabulary);
    input.slots =
        std::max(input.slots, std::min(length_percentile(lengths, 99), kShortTextTermsMax));
  }
  return input;
}

void NgramInput::encode(std::string_view text, std::span<float> pairs) const {
  std::vector<std::size_t> found;
  for_each_ngram(text, [&](const std::string& term) {
    if (const std::optional<std::size_t> index = terms.find(term)) {
      found.push_back(*index);
    }
  });
  std::ranges::sort(found);
  struct WeightedTerm {
    std::size_t index;
    double weight;
  };
  std::vector<WeightedTerm> kept;
  for (const auto repeats : found | std::views::chunk_by(std::equal_to())) {
    const double factor = counts_terms && repeats.size() > 1
                              ? 1 + ml::exact_log(static_cast<double>(repeats.size()))
                              : 1;
    kept.push_back({repeats.front(), factor * idf[repeats.front()]});
  }
  if (kept.size() > slots) {
    std::ranges::stable_sort(kept, std::greater(), [&](const WeightedTerm& term) {
      return std::pair(terms.is_word(term.index), term.weight);
    });
    kept.resize(slots);
    std::ranges::sort(kept, {}, &WeightedTerm::index);
  }
  double squares = 0;
  for (const WeightedTerm& term : kept) {
    squares += term.weight * term.weight;
  }
  const double norm = std::sqrt(squares);
  std::fill(pairs.begin(), pairs.end(), 0.0F);
  for (std::size_t n = 0; n < kept.size(); ++n) {
    pairs[2 * n] = static_cast<float>(kept[n].index + 1);
    pairs[2 * n + 1] = static_cast<float>(kept[n].weight / norm);
  }
}

}  // namespace gradmill::table
