#include "table/encode/text_features.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <unordered_map>
#include <utility>

#include "base/secret_hash.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::table {
namespace {

constexpr std::size_t kNgramTextBytesMax = 8192;  // The rest of a text is ignored.
constexpr std::size_t kNgramBytesMax = 48;
constexpr std::size_t kNgramSampleRows = 30'000;

/// Splits `text` into lower-case runs of letters, marks and digits.
std::vector<std::string> lower_case_words(std::string_view text) {
  std::vector<std::string> words;
  bool is_in_word = false;
  while (!text.empty()) {
    utf8proc_int32_t code = 0;
    const utf8proc_ssize_t bytes = utf8proc_iterate(
        reinterpret_cast<const std::uint8_t*>(text.data()), std::ssize(text), &code);
    text.remove_prefix(bytes > 0 ? static_cast<std::size_t>(bytes) : 1);
    const utf8proc_category_t category = bytes > 0 ? utf8proc_category(code) : UTF8PROC_CATEGORY_CN;
    if (category < UTF8PROC_CATEGORY_LU || category > UTF8PROC_CATEGORY_NO) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true)) {
      words.emplace_back();
    }
    std::array<std::uint8_t, 4> lower{};
    const utf8proc_ssize_t size = utf8proc_encode_char(utf8proc_tolower(code), lower.data());
    words.back().append(reinterpret_cast<const char*>(lower.data()),
                        static_cast<std::size_t>(size));
  }
  return words;
}

/// Calls `use` for each occurrence of a term. The prefix '#' marks character n-grams.
template <class Use>
void for_each_ngram(std::string_view text, Use use) {
  const std::vector<std::string> words = lower_case_words(text.substr(0, kNgramTextBytesMax));
  std::vector<std::size_t> boundaries;
  std::string term;
  for (std::size_t n = 0; n < words.size(); ++n) {
    use(words[n]);
    if (n > 0) {
      use(words[n - 1] + ' ' + words[n]);
    }
    const std::string padded = ' ' + words[n] + ' ';
    boundaries.clear();
    for (std::size_t at = 0; at <= padded.size(); ++at) {
      if ((static_cast<unsigned char>(padded[at]) & 0xC0U) != 0x80U) {  // Not a continuation byte.
        boundaries.push_back(at);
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

  void add(std::string_view text) {
    lengths.push_back(0);
    for_each_ngram(text, [&](const std::string& term) {
      Count& count = terms[term];
      if (std::exchange(count.last_text, lengths.size()) != lengths.size()) {
        ++count.texts;
        ++lengths.back();
      }
    });
  }
};

}  // namespace

NgramInput NgramInput::fitted(const Column& column,
                              std::span<const std::uint32_t> rows,
                              std::uint32_t terms_max) {
  const std::size_t stride = 1 + column.texts.size() / kNgramSampleRows;
  DocumentFrequencies frequencies;
  for (const std::uint32_t row : rows) {
    const Cell cell = column.cells[row];
    if (cell.is_text() ? column.texts.key(cell.text()) % stride == 0 : cell.is_number()) {
      frequencies.add(column.format_cell(cell));
    }
  }
  std::vector<std::pair<std::string_view, std::uint32_t>> kept;
  for (const auto& [term, count] : frequencies.terms) {
    if (count.texts >= 2 && term.size() <= kNgramBytesMax) {
      kept.emplace_back(term, count.texts);
    }
  }
  std::sort(kept.begin(), kept.end(), [](const auto& a, const auto& b) {
    return a.second != b.second ? a.second > b.second : a.first < b.first;
  });
  kept.resize(std::min<std::size_t>(kept.size(), terms_max));
  std::sort(kept.begin(), kept.end());

  NgramInput input;
  std::vector<std::uint32_t>& lengths = frequencies.lengths;
  for (const auto& [term, texts] : kept) {
    input.terms.emplace_back(term);
    const double weight = 1 + ml::exact_log(static_cast<double>(1 + lengths.size()) / (1 + texts));
    input.idf.push_back(static_cast<float>(std::round(weight * 32) / 32));  // Short in JSON.
  }
  if (!kept.empty()) {
    // Every row is padded to this length, so a few long texts must not determine it.
    std::sort(lengths.begin(), lengths.end());
    input.slots = std::clamp(lengths[lengths.size() * 99 / 100], 1U, kSlotsMax);
  }
  return input;
}

void NgramInput::encode(std::string_view text, std::span<float> pairs) const {
  std::vector<std::size_t> found;
  for_each_ngram(text, [&](const std::string& term) {
    const auto at = std::lower_bound(terms.begin(), terms.end(), term);
    if (at != terms.end() && *at == term) {
      found.push_back(static_cast<std::size_t>(at - terms.begin()));
    }
  });
  std::sort(found.begin(), found.end());
  found.erase(std::unique(found.begin(), found.end()), found.end());
  if (found.size() > slots) {
    std::stable_sort(
        found.begin(), found.end(), [&](std::size_t a, std::size_t b) { return idf[a] > idf[b]; });
    found.resize(slots);
    std::sort(found.begin(), found.end());
  }
  double squares = 0;
  for (const std::size_t index : found) {
    squares += double{idf[index]} * idf[index];
  }
  const double norm = std::sqrt(squares);
  std::fill(pairs.begin(), pairs.end(), 0.0F);
  for (std::size_t n = 0; n < found.size(); ++n) {
    pairs[2 * n] = static_cast<float>(found[n] + 1);
    pairs[2 * n + 1] = static_cast<float>(idf[found[n]] / norm);
  }
}

}  // namespace gradmill::table
