// Cuts the files of a table into partitions. Their rows depend only on the content of the files.
#pragma once

#include "pipeline/split/manifest.h"
#include "pipeline/split/partition.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// A table is read in partitions if it fills this many.
inline constexpr std::uint64_t kPartitionsOfLargeTable = 3;

struct PartitionedTable {
  std::vector<Partition> partitions;
  std::uint64_t rows = 0;   ///< See FileRange::rows.
  std::uint64_t bytes = 0;  ///< Roughly, as uncompressed text.
  Diagnostics notes;
};

auto as_tuple(MaybeConst<PartitionedTable> auto& table) {
  return std::tie(table.partitions, table.rows, table.bytes, table.notes);
}

/// Returns the total size of those `paths` that are in `contents`.
[[nodiscard]] std::uint64_t total_file_bytes(std::span<const std::string> paths,
                                             const FileContents& contents);

/// Returns whether the files are all delimited text or all Parquet, and have at least `bytes_min`
/// bytes as uncompressed text. Reads only their ends.
[[nodiscard]] bool can_split(std::span<const std::string> paths,
                             const FileContents& contents,
                             std::uint64_t bytes_min,
                             const BlobLoader& load);

/// Splits files of `manifest` as one step of `runner`, or returns nullopt unless can_split().
///
/// Text is scanned once for the ends of its records. If it is compressed or has another encoding,
/// the partitions are new blobs. Throws Error(kInvalidInput) like table::read_table().
[[nodiscard]] std::optional<PartitionedTable> split_files(std::span<const std::string> paths,
                                                          const Manifest& manifest,
                                                          const table::ReadOptions& options,
                                                          std::uint64_t bytes_min,
                                                          StageRunner& runner);

}  // namespace gradmill::pipeline
