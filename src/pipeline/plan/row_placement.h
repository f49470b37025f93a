// Tells each partition where its rows go, without its seeing the other rows.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/fields.h"
#include "pipeline/plan/folds.h"

namespace gradmill::pipeline {

/// A row's position in a job's shards.
struct Place {
  std::uint32_t shard = 0;  ///< The validation shards follow the training shards.
  std::uint32_t rank = 0;   ///< A shard is ordered by rank, and then like the table.
  std::uint8_t block = 0;   ///< See ml::Shard::blocks.
};

/// The places of a row, by its index in the table. A row with several places is repeated.
struct ListedRow {
  std::uint64_t row = 0;
  Place place{};
};

/// Places rows by hashing, for a table of which planning has seen only a sample.
struct HashRule {
  std::uint64_t folds = 1;  ///< If the table has validation shards too, they get the last fold.
  std::string group{};      ///< Rows with the same value in this column share a fold,
  std::vector<std::string> inputs{};  ///< or else those with the same values in these columns.
  std::map<std::uint64_t, std::uint8_t> known{};  ///< The blocks of the largest groups, by key.
  std::string time{};                             ///< The column to which `periods` apply.
  std::string time_format{};                      ///< Empty unless the times are dates.
  std::optional<TimePeriods> periods{};
  std::vector<std::uint8_t> fold_numbers{};  ///< See choose_held_out_folds().
  bool by_file = false;  ///< Whether each file is a shard, in the order of its rows.

  /// Returns a hash of the group or the inputs of each of `rows`, or nothing if there is neither.
  [[nodiscard]] std::vector<std::uint64_t> keys(const table::Table& table,
                                                std::span<const std::uint32_t> rows) const;
  /// Balances the folds by the sizes of the groups in a sample, given by their `keys`.
  void balance_groups(std::span<const std::uint64_t> keys);
};

/// Either lists the place of every row, which gives exactly stratified folds, or has a rule.
struct RowPlacement {
  std::uint32_t training_shards = 0;
  std::uint32_t validation_shards = 0;
  bool has_blocks = false;          ///< Whether the training shards store their blocks.
  std::vector<ListedRow> listed{};  ///< In ascending order.
  std::optional<HashRule> hashed{};

  /// Lists the rows of a sample in each of `shards`, and their `blocks` if there are any.
  /// `positions` has the index in the table of each row of the sample.
  void list(std::span<const std::vector<std::uint32_t>> shards,
            std::span<const std::vector<std::uint8_t>> blocks,
            std::span<const std::uint64_t> positions);

  /// Applies `hashed` to the `rows` of a partition or a sample, whose columns have origins.
  /// `position_of` gives a row's index in the table. Throws like read_row_times().
  [[nodiscard]] std::vector<Place> place_by_hash(
      const table::Table& table,
      std::span<const std::uint32_t> rows,
      const std::function<std::uint64_t(std::uint32_t)>& position_of) const;
};

auto as_tuple(MaybeConst<ListedRow> auto& listed) {
  return std::tie(listed.row, listed.place.shard, listed.place.rank, listed.place.block);
}
auto as_tuple(MaybeConst<TimePeriods> auto& periods) {
  return std::tie(periods.starts, periods.latest);
}
auto as_tuple(MaybeConst<HashRule> auto& rule) {
  return std::tie(rule.folds,
                  rule.group,
                  rule.inputs,
                  rule.known,
                  rule.time,
                  rule.time_format,
                  rule.periods,
                  rule.fold_numbers,
                  rule.by_file);
}
auto as_tuple(MaybeConst<RowPlacement> auto& placement) {
  return std::tie(placement.training_shards,
                  placement.validation_shards,
                  placement.has_blocks,
                  placement.listed,
                  placement.hashed);
}

}  // namespace gradmill::pipeline
