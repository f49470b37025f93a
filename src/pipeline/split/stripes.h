// Encodes a partition into one stripe per shard, and joins the stripes of all partitions.
#pragma once

#include "model/formats/shard_blob.h"
#include "pipeline/split/partition.h"
#include "pipeline/split/row_placement.h"

namespace gradmill::pipeline {

/// What a plan says about encoding the partitions of one table. Absent columns have empty names.
struct EncodingRule {
  std::string encoder{};  ///< See table::Encoder::text().
  std::vector<std::string> labels{};
  std::optional<RowPlacement> placement{};  ///< Unset for validation rows, which form one stripe.
  std::string weight{};
  double largest_weight = 1;
  std::string group{};
  std::string time{};
  std::string time_format{};  ///< Empty unless the times are dates.
  table::Cell total{};        ///< See table::Schema.
  /// The smallest and largest value of each target that is not an outlier. Empty keeps all rows.
  std::map<std::string, std::array<double, 2>> target_bounds{};
};

auto as_tuple(MaybeConst<EncodingRule> auto& rule) {
  return std::tie(rule.encoder,
                  rule.labels,
                  rule.placement,
                  rule.weight,
                  rule.largest_weight,
                  rule.group,
                  rule.time,
                  rule.time_format,
                  rule.total,
                  rule.target_bounds);
}

/// The values of a numeric or date column that were treated as missing.
struct InvalidCells {
  std::uint64_t rows = 0;
  std::string first;  ///< A value and its location.
};

auto as_tuple(MaybeConst<InvalidCells> auto& cells) { return std::tie(cells.rows, cells.first); }

/// Returns the serialised stripes of a partition, with their rows in random order. Throws
/// Error(kInvalidInput), naming the file and line, for an unusable class, weight or time, and
/// Error(kCancelled) after a stop request.
[[nodiscard]] std::string encode_partition(PartitionRows rows,
                                           const EncodingRule& rule,
                                           const std::stop_token& stop);

/// Views of encoded partitions, which must outlive it.
struct Stripes {
  std::map<std::uint64_t, std::vector<formats::ShardView>> by_shard;  ///< None is empty.
  std::uint64_t unlabelled = 0;
  std::map<std::string, InvalidCells> invalid;  ///< By column.

  /// Adds a result of encode_partition(). Throws Error(kInvalidInput) if it is malformed.
  void add(std::string_view encoded);
};

/// Returns the total weight of each class in `stripes`, or its rows unless `is_weighted`.
[[nodiscard]] std::vector<double> class_totals(const Stripes& stripes,
                                               std::size_t classes,
                                               bool is_weighted);

/// Interleaves stripes into a shard on disk, so that any range of its rows is a random sample.
/// Multiplies the weights by `class_factors`, unless that is empty.
[[nodiscard]] Blob join_stripes(std::vector<formats::ShardView> stripes,
                                std::span<const double> class_factors);

}  // namespace gradmill::pipeline
