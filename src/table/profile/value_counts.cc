#include "table/profile/value_counts.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <numeric>
#include <optional>

#include "base/secret_hash.h"

namespace gradmill::table {
namespace {

/// Maps a number to an unsigned key that sorts in the same order.
std::uint64_t sort_key_of(Cell cell) {
  const auto bits = std::bit_cast<std::int64_t>(cell);
  return static_cast<std::uint64_t>(bits ^ (bits >> 63U | INT64_MIN));
}

/// LSD radix sort, which is several times faster than a comparison sort on a million numbers.
void sort_numbers(std::vector<Cell>& numbers) {
  constexpr unsigned kBits = 11;
  constexpr std::size_t kDigits = std::size_t{1} << kBits;
  std::vector<Cell> sorted(numbers.size());
  for (unsigned shift = 0; shift < 64; shift += kBits) {
    std::vector<std::size_t> positions(kDigits);
    for (const Cell cell : numbers) {
      ++positions[(sort_key_of(cell) >> shift) % kDigits];
    }
    std::exclusive_scan(positions.begin(), positions.end(), positions.begin(), std::size_t{0});
    for (const Cell cell : numbers) {
      sorted[positions[(sort_key_of(cell) >> shift) % kDigits]++] = cell;
    }
    numbers.swap(sorted);
  }
}

std::vector<ValueCount> count_by_sorting(const Cells& cells) {
  std::vector<Cell> numbers;
  numbers.reserve(cells.size());
  for (const Cell cell : cells) {
    if (cell.is_number()) {
      numbers.push_back(cell);
    }
  }
  sort_numbers(numbers);
  std::vector<ValueCount> counts;
  counts.reserve(numbers.size());
  for (const Cell cell : numbers) {
    if (counts.empty() || counts.back().value != cell) {
      counts.push_back({cell, 0});
    }
    ++counts.back().rows;
  }
  return counts;
}

/// Counts numbers in a hash table of at most `slots_max` slots, a power of two. Returns nullopt if
/// the table becomes more than half full.
std::optional<std::vector<ValueCount>> count_by_hashing(const Cells& cells, std::size_t slots_max) {
  const SecretHash hash;
  std::vector<ValueCount> slots(std::bit_ceil(std::min(2 * cells.size() + 2, slots_max)));
  const std::size_t mask = slots.size() - 1;
  std::size_t used = 0;
  for (const Cell cell : cells) {
    if (!cell.is_number()) {
      continue;
    }
    std::size_t at = hash(std::bit_cast<std::uint64_t>(cell)) & mask;
    while (slots[at].value != cell && slots[at].rows > 0) {
      at = (at + 1) & mask;
    }
    slots[at].value = cell;
    if (slots[at].rows++ == 0 && 2 * ++used > slots.size()) {
      return std::nullopt;
    }
  }
  std::erase_if(slots, [](const ValueCount& slot) { return slot.rows == 0; });
  slots.shrink_to_fit();
  std::sort(slots.begin(), slots.end(), [](const ValueCount& a, const ValueCount& b) {
    return sort_key_of(a.value) < sort_key_of(b.value);
  });
  return slots;
}

/// Tries cache-sized hash tables before sorting, because most columns have few distinct numbers.
std::vector<ValueCount> count_numbers(const Cells& cells) {
  for (const std::size_t slots : {1024U, 32'768U}) {
    if (auto few = count_by_hashing(cells, slots)) {
      return std::move(*few);
    }
  }
  return count_by_sorting(cells);
}

}  // namespace

ValueCounts count_values(const Column& column) {
  ValueCounts counts;
  counts.values = count_numbers(column.cells);
  counts.numbers = counts.values.size();
  std::vector<std::uint64_t> rows_of_text(column.texts.size());
  for (const Cell cell : column.cells.without_numbers()) {
    if (cell.is_text()) {
      ++rows_of_text[cell.text()];
    } else {
      ++counts.missing;
    }
  }
  counts.values.reserve(counts.numbers + rows_of_text.size());
  for (std::uint32_t text = 0; text < rows_of_text.size(); ++text) {
    if (rows_of_text[text] > 0) {
      counts.values.push_back({Cell::of_text(text), rows_of_text[text]});
    }
  }
  std::sort(counts.values.begin() + static_cast<std::ptrdiff_t>(counts.numbers),
            counts.values.end(),
            [&](const ValueCount& a, const ValueCount& b) {
              const TextPool& texts = column.texts;
              const std::uint32_t text = a.value.text();
              const std::uint32_t other = b.value.text();
              constexpr std::size_t kFew = 1000;
              return counts.values.size() <= kFew
                         ? texts.compare(text, other) < 0
                         : std::pair(texts.prefix(text), texts.key(text)) <
                               std::pair(texts.prefix(other), texts.key(other));
            });
  return counts;
}

std::vector<std::string_view> distinct_text_prefixes(const Column& column,
                                                     const ValueCounts& counts) {
  std::vector<std::string_view> texts;
  texts.reserve(counts.values.size() - counts.numbers);
  for (std::size_t n = counts.numbers; n < counts.values.size(); ++n) {
    texts.push_back(column.texts.prefix(counts.values[n].value.text()));
  }
  return texts;
}

}  // namespace gradmill::table
