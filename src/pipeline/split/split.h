// Cuts a table into partitions. Their rows depend only on the content of the table.
#pragma once

#include "pipeline/split/manifest.h"
#include "pipeline/split/partition.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// Files are cut into ranges if they fill this many partitions. Smaller ones are parsed once.
inline constexpr std::uint64_t kPartitionsOfLargeTable = 3;

/// Returns whether the files of `manifest` at `paths` are all delimited text or all Parquet, and
/// fill `partitions_min` partitions. Reads only their ends.
[[nodiscard]] bool has_ranges(std::span<const std::string> paths,
                              const Manifest& manifest,
                              std::uint64_t partitions_min,
                              const BlobLoader& load);

/// Cuts files into ranges that any process can parse. Requires has_ranges().
///
/// Text is scanned once for the ends of its records. If it is compressed or has another encoding,
/// the ranges are new blobs of `runner`. Throws Error(kInvalidInput) like table::read_table().
[[nodiscard]] PartitionedTable split_into_ranges(std::span<const std::string> paths,
                                                 const Manifest& manifest,
                                                 const table::ReadOptions& options,
                                                 StageRunner& runner);

/// Cuts a parsed table of the files at `paths` into partitions, which `keep` turns into blobs.
[[nodiscard]] PartitionedTable split_rows(const table::Table& rows,
                                          std::span<const std::string> paths,
                                          std::uint64_t partition_bytes,
                                          const std::function<BlobRef(std::string)>& keep);

}  // namespace gradmill::pipeline
