#include "pipeline/plan/row_placement.h"

#include <algorithm>

#include "base/binary_codec.h"
#include "base/checksum.h"
#include "base/formats/text.h"
#include "ml/numerics/split_mix.h"
#include "pipeline/plan/held_out_folds.h"
#include "table/profile/column_roles.h"
#include "table/profile/row_order.h"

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

Place place_row(const RowPlacement& placement,
                std::uint64_t position,
                std::optional<std::uint64_t> key,
                double time,
                std::uint64_t file) {
  constexpr std::uint64_t kRanks = 256;  // Enough for any long range of a shard to be a sample.
  const HashRule& rule = *placement.hashed;
  ml::SplitMix64 random(position);
  random.next();  // The first number has drawn the sample.
  const std::uint64_t for_shard = random.next();
  std::uint64_t block = key.value_or(random.next()) % (2 * rule.folds);
  if (const auto known = key ? rule.known.find(*key) : rule.known.end();
      known != rule.known.end()) {
    block = known->second;
  }
  if (rule.periods) {
    block = rule.periods->block(time, static_cast<std::uint32_t>(rule.folds), block);
  }
  const bool is_last = rule.periods ? block >= 2 * rule.folds : (block + 1) % rule.folds == 0;
  const bool is_held_out = placement.validation_shards > 0 && is_last;
  const std::uint32_t shards =
      is_held_out ? placement.validation_shards : placement.training_shards;
  BinaryReader::require(shards > 0);
  return {static_cast<std::uint32_t>((is_held_out ? placement.training_shards : 0) +
                                     (rule.by_file ? file : for_shard) % shards),
          static_cast<std::uint32_t>(rule.by_file ? 0 : random.next() % kRanks),
          renumber_fold(static_cast<std::uint8_t>(block), rule.fold_numbers)};
}

}  // namespace

std::vector<std::uint64_t> HashRule::keys(const table::Table& table,
                                          std::span<const std::uint32_t> rows) const {
  std::vector<std::uint64_t> hashes;
  if (!group.empty()) {
    const table::Column& column = table.columns[table::find_column(table, group, "group")];
    for (const std::uint32_t row : rows) {
      hashes.push_back(column.cells[row].is_missing()
                           ? 0
                           : checksum(canonical_group(column.original_text(row))));
    }
  } else if (!inputs.empty()) {
    const std::vector<std::uint64_t> all = table::row_hashes(table, inputs);
    for (const std::uint32_t row : rows) {
      hashes.push_back(all[row]);
    }
  }
  return hashes;
}

void HashRule::balance_groups(std::span<const std::uint64_t> keys) {
  constexpr std::size_t kKnownGroupsMax = 1024;  // Hashing balances the smaller groups.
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
  ranked.resize(std::min(ranked.size(), kKnownGroupsMax));
  std::vector<std::size_t> sizes;
  sizes.reserve(ranked.size());
  for (const auto& [rows, key] : ranked) {
    sizes.push_back(rows);
  }
  const std::vector<std::uint8_t> blocks =
      balanced_blocks(sizes, static_cast<std::uint32_t>(folds));
  for (std::size_t n = 0; n < ranked.size(); ++n) {
    known[ranked[n].second] = blocks[n];
  }
}

void RowPlacement::list(std::span<const std::vector<std::uint32_t>> shards,
                        std::span<const std::vector<std::uint8_t>> blocks,
                        std::span<const std::uint64_t> positions) {
  for (std::uint32_t shard = 0; shard < shards.size(); ++shard) {
    for (std::uint32_t rank = 0; rank < shards[shard].size(); ++rank) {
      listed.push_back({positions[shards[shard][rank]],
                        {shard, rank, blocks.empty() ? std::uint8_t{0} : blocks[shard][rank]}});
    }
  }
  std::ranges::stable_sort(listed, {}, &ListedRow::row);
}

std::vector<Place> RowPlacement::place_by_hash(
    const table::Table& table,
    std::span<const std::uint32_t> rows,
    const std::function<std::uint64_t(std::uint32_t)>& position_of) const {
  const HashRule& rule = hashed.value();
  BinaryReader::require(rule.folds > 0 && rule.folds <= UINT32_MAX / 2);
  const std::vector<std::uint64_t> keys = rule.keys(table, rows);
  const std::vector<double> times =
      rule.periods
          ? read_row_times(
                table.columns[table::find_column(table, rule.time, "time")], rule.time_format, rows)
          : std::vector<double>(rows.size());
  const table::RowOrigins& origins = *table.columns.front().origins;
  std::vector<Place> places(rows.size());
  for (std::size_t n = 0; n < rows.size(); ++n) {
    places[n] = place_row(*this,
                          position_of(rows[n]),
                          keys.empty() ? std::nullopt : std::optional(keys[n]),
                          times[n],
                          origins.rows[rows[n]].file);
  }
  return places;
}

}  // namespace gradmill::pipeline
