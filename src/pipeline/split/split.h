// Cuts a table into partitions. Their rows depend only on the content of the table.
#pragma once

#include "pipeline/split/manifest.h"
#include "pipeline/split/partition.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// Files are cut into ranges if they fill this many partitions. Smaller ones are parsed once.
inline constexpr std::uint64_t kPartitionsOfLargeTable = 3;

/// More files than this are also cut into ranges, because opening each of them takes time.
inline constexpr std::size_t kFilesOfLargeTable = 64;

/// Gives Manifest::objects their contents, which are valid for `runner`.
void add_objects(Manifest& manifest, StageRunner& runner);

/// Returns whether the files of `manifest` at `paths` are delimited text or Parquet, and are many
/// or fill `partitions_min` partitions. It judges by the ends of the largest file.
[[nodiscard]] bool has_ranges(std::span<const std::string> paths,
                              const Manifest& manifest,
                              std::uint64_t partitions_min,
                              const BlobLoader& load);

/// Cuts files into ranges that any process can parse. Requires has_ranges().
///
/// Tasks read the files. Returns nullopt if these have different formats. Throws
/// Error(kInvalidInput) like table::read_table().
[[nodiscard]] std::optional<PartitionedTable> split_into_ranges(std::span<const std::string> paths,
                                                                const Manifest& manifest,
                                                                const table::ReadOptions& options,
                                                                StageRunner& runner);

/// Lets this process run the tasks of split_into_ranges().
void register_split_stages();

/// Cuts a parsed table of the files at `paths` into partitions, which `keep` turns into blobs.
[[nodiscard]] PartitionedTable split_rows(const table::Table& rows,
                                          std::span<const std::string> paths,
                                          std::uint64_t partition_bytes,
                                          const std::function<BlobRef(std::string)>& keep);

}  // namespace gradmill::pipeline
