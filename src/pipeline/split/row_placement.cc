#include "pipeline/split/row_placement.h"

#include <algorithm>

#include "base/checksum.h"
#include "base/formats/text.h"
#include "model/signature.h"
#include "pipeline/plan/held_out_folds.h"

namespace gradmill::pipeline {
namespace {

/// Removes the zeros by which partitions may differ: those of 7.0, and of a timestamp's precision.
std::string_view canonical_group(std::string_view name) {
  constexpr std::size_t kDateBytes = 10;
  name = formats::trimmed(name);
  if (name.size() > kDateBytes && name[4] == '-' && name[7] == '-' && name[kDateBytes] == ' ') {
    return name.substr(0, std::max(kDateBytes, name.find_last_not_of("0:. ") + 1));
  }
  return name.substr(0, name.size() - (name.ends_with(".0") ? 2 : 0));
}

}  // namespace

std::vector<std::uint64_t> row_keys(const ml::Shard& encoded,
                                    const table::Column* group,
                                    std::span<const std::uint32_t> rows) {
  const std::string_view features = model::raw_rows(encoded).values;
  const std::size_t width = encoded.features * sizeof(float);
  std::vector<std::uint64_t> keys(rows.size());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    if (group == nullptr) {
      keys[n] = checksum(features.substr(n * width, width));
    } else if (!group->cells[rows[n]].is_missing()) {
      keys[n] = checksum(canonical_group(group->original_text(rows[n])));
    }
  }
  return keys;
}

void RowPlacement::fit_keys(std::span<const std::uint64_t> keys, bool are_groups) {
  constexpr std::size_t kKnownKeysMax = 1024;  // Hashing balances the rarer keys.
  std::vector<std::uint64_t> sorted(keys.begin(), keys.end());
  std::ranges::sort(sorted);
  std::vector<std::pair<std::size_t, std::uint64_t>> ranked;
  for (const std::uint64_t key : sorted) {
    if (ranked.empty() || ranked.back().second != key) {
      ranked.emplace_back(0, key);
    }
    ++ranked.back().first;
  }
  std::ranges::sort(ranked, std::greater());
  ranked.resize(std::min(ranked.size(), kKnownKeysMax));
  std::vector<std::size_t> sizes;
  for (const auto& [rows, key] : ranked) {
    known[key].spans_blocks = !are_groups && 25 * rows > keys.size() ? 1 : 0;
    known[key].spans_shards = rows > 1 && 50 * shards * rows > keys.size() ? 1 : 0;
    sizes.push_back(known[key].spans_blocks != 0 ? 0 : rows);
  }
  const std::vector<std::uint8_t> blocks = balanced_blocks(sizes, folds);
  for (std::size_t n = 0; n < ranked.size(); ++n) {
    known[ranked[n].second].block = blocks[n];
  }
}

RowPlacement::Place RowPlacement::place(std::uint64_t key,
                                        std::uint64_t position,
                                        double time) const {
  const auto by_hash = [this](std::uint64_t hash) {
    return Place{hash % shards,
                 static_cast<std::uint8_t>(hash / shards % (std::uint64_t{2} * folds))};
  };
  const Place random = by_hash(position);
  Place chosen = known.empty() ? random : by_hash(key);
  if (const auto found = known.find(key); found != known.end()) {
    chosen = {found->second.spans_shards != 0 ? random.shard : chosen.shard,
              found->second.spans_blocks != 0 ? random.block : found->second.block};
  }
  if (periods) {
    chosen.block = periods->block(time, folds, chosen.block);
  }
  return {chosen.shard, renumber_fold(chosen.block, fold_numbers)};
}

}  // namespace gradmill::pipeline
