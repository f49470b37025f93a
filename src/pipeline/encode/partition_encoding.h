// The encode stage: turns a partition into one stripe for each shard.
#pragma once

#include "model/formats/shard_blob.h"
#include "pipeline/plan/table_plan.h"

namespace gradmill::pipeline {

/// Counts the rows that have unusable values.
struct InvalidCells {
  std::uint64_t rows = 0;
  std::string first;  ///< A value and its location.
};

/// Consecutive rows of a stripe that have the same Place::rank.
struct RankRun {
  std::uint32_t rank = 0;
  std::uint32_t rows = 0;
};

/// A partition's rows of one shard, in ascending order of rank. For each embedded column, a row
/// ends with an index into EncodedPartition::texts.
struct Stripe {
  formats::ShardView rows;
  std::vector<RankRun> runs;

  /// Views one of PartitionEncoding::stripes. Safe for untrusted bytes. Throws
  /// Error(kInvalidInput).
  [[nodiscard]] static Stripe view(std::string_view bytes);
};

/// Views a PartitionEncoding::summary, which must outlive it.
struct EncodedPartition {
  /// Safe for untrusted bytes. Throws Error(kInvalidInput).
  explicit EncodedPartition(std::string_view bytes);

  std::uint64_t unlabelled = 0;
  std::map<std::string, InvalidCells> invalid;  ///< Treated as missing, by column.
  InvalidCells outliers;                        ///< Excluded; see EncodingRule::inlier_bounds.
  std::vector<std::string_view> texts;          ///< The distinct values of the embedded columns.
  std::vector<std::uint32_t> shards;  ///< The Place::shard of each stripe, in ascending order.
  // These describe the rows of the training shards.
  std::vector<std::uint8_t> blocks;               ///< The distinct values of ml::Shard::blocks.
  std::map<std::uint16_t, double> class_weights;  ///< The sum for each class, if requested.
};

struct PartitionEncoding {
  std::string summary;
  std::vector<std::string> stripes;  ///< None is empty.
};

/// The rows that one task encodes: one of `slices` equal ranges of a partition. There are several
/// if encoding expands the rows so much that they would not fit in memory together.
struct PartitionSlice {
  std::uint64_t partition = 0;  ///< Its index in the table.
  std::uint64_t slice = 0;
  std::uint64_t slices = 1;
};

/// Encodes a slice of the `rows` of a partition. The first slice has the counts of all.
///
/// Throws Error(kInvalidInput), naming the row, for an unusable class, weight or time, and
/// Error(kCancelled) soon after a stop request.
[[nodiscard]] PartitionEncoding encode_partition(table::Table rows,
                                                 PartitionSlice slice,
                                                 const EncodingRule& rule,
                                                 bool weighs_classes,
                                                 const std::stop_token& stop);

}  // namespace gradmill::pipeline
