// Assigns a row to a shard and a validation block without seeing the other rows.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "base/fields.h"
#include "ml/shard.h"
#include "pipeline/plan/folds.h"

namespace gradmill::pipeline {

/// Returns the keys of `rows`: hashes of their `group` or, if that is null, of their `encoded`
/// features.
[[nodiscard]] std::vector<std::uint64_t> row_keys(const ml::Shard& encoded,
                                                  const table::Column* group,
                                                  std::span<const std::uint32_t> rows);

/// The counterpart of assign_blocks() for a table of which only a sample is known.
struct RowPlacement {
  /// What the sample says about one of its most frequent keys.
  struct KnownKey {
    std::uint8_t block = 0;
    std::uint8_t spans_shards = 0;  ///< 1 if its rows would unbalance one shard.
    std::uint8_t spans_blocks = 0;  ///< 1 if it is an input that would fill much of a fold.
  };
  struct Place {
    std::uint64_t shard = 0;
    std::uint8_t block = 0;
  };

  std::uint64_t shards = 1;
  std::uint32_t folds = 2;
  std::map<std::uint64_t, KnownKey> known{};  ///< If empty, rows are placed regardless of keys.
  std::optional<TimePeriods> periods{};
  std::vector<std::uint8_t> fold_numbers{};  ///< See choose_held_out_folds().

  /// Keeps rows with equal keys together, and balances the folds by the `keys` of a sample.
  void fit_keys(std::span<const std::uint64_t> keys, bool are_groups);

  /// `position` is the row's position_hash(). `time` matters only with `periods`.
  [[nodiscard]] Place place(std::uint64_t key, std::uint64_t position, double time) const;
};

auto as_tuple(MaybeConst<TimePeriods> auto& periods) {
  return std::tie(periods.starts, periods.latest);
}
auto as_tuple(MaybeConst<RowPlacement> auto& rule) {
  return std::tie(rule.shards, rule.folds, rule.known, rule.periods, rule.fold_numbers);
}

}  // namespace gradmill::pipeline
