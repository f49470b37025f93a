// Partitions: parts of a table that any process can read on its own.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "protocol/file_content.h"
#include "table/profile/table_codec.h"
#include "table/read/csv/text_table.h"

namespace gradmill::table {

auto as_tuple(MaybeConst<TextLayout> auto& layout) {
  return std::tie(layout.dialect, layout.width, layout.has_comments, layout.first_line);
}
/// Omits what only a model sets.
auto as_tuple(MaybeConst<ReadOptions> auto& options) {
  return std::tie(options.format,
                  options.on_bad_rows,
                  options.expected,
                  options.sheet,
                  options.explicit_options,
                  options.ignored);
}

}  // namespace gradmill::table

namespace gradmill::pipeline {

/// How to read a range of CSV records.
struct TextRange {
  table::TextLayout layout;        ///< With the first line of the range.
  std::string header_row;          ///< As written, to recognise its repetitions. May be empty.
  std::vector<std::string> names;  ///< Empty if `header_row` has them, or the table has none.
  std::uint64_t columns = 0;       ///< Without the empty columns that trailing delimiters create.
  /// The bytes that follow FileRange::contents. They end its last record, and save sending a chunk.
  std::string ending{};

  /// Returns `names`, or else the fields of `header_row`.
  [[nodiscard]] std::vector<std::string> column_names() const;
};

/// Consecutive rows of one file.
struct FileRange {
  std::uint64_t file = 0;  ///< Its index among the table's files.
  std::string path{};
  std::optional<TextRange> text{};  ///< Unset for Parquet.
  /// The records in UTF-8, or the row groups and the footer by their offsets in the file.
  std::map<std::uint64_t, FileContent> contents{};
  std::uint64_t first_row = 0;  ///< Parquet only.
  std::uint64_t rows = 0;       ///< For text, it includes blank lines and comments.
};

/// Consecutive rows of a table: a range of a large file, several small files, or parsed rows.
struct Partition {
  std::vector<FileRange> ranges{};
  /// If set, the rows from table::encode_table(). The ranges then only count each file's rows.
  std::optional<BlobRef> parsed{};
  std::uint64_t first_row = 0;           ///< The sum of rows() over the preceding partitions.
  std::vector<std::string> keys{};       ///< The `key=value` directories that are columns.
  std::uint64_t bytes_max = UINT64_MAX;  ///< See DataLimits::table_bytes.

  [[nodiscard]] std::uint64_t rows() const;
  /// Returns the blobs that it refers to, without bytes or duplicates.
  [[nodiscard]] std::vector<Blob> chunks() const;
};

struct PartitionedTable {
  std::vector<Partition> partitions{};
  std::uint64_t rows = 0;  ///< See FileRange::rows.
  std::uint64_t columns = 0;
  std::uint64_t bytes = 0;  ///< Roughly, as uncompressed text.
  Diagnostics notes{};      ///< Of the reader, apart from those that read_partition() adds.
};

auto as_tuple(MaybeConst<TextRange> auto& text) {
  return std::tie(text.layout, text.header_row, text.names, text.columns, text.ending);
}
auto as_tuple(MaybeConst<FileRange> auto& range) {
  return std::tie(range.file, range.path, range.text, range.contents, range.first_row, range.rows);
}
auto as_tuple(MaybeConst<Partition> auto& partition) {
  return std::tie(
      partition.ranges, partition.parsed, partition.first_row, partition.keys, partition.bytes_max);
}
auto as_tuple(MaybeConst<PartitionedTable> auto& table) {
  return std::tie(table.partitions, table.rows, table.columns, table.bytes, table.notes);
}

/// Returns the chunks of `contents` as blobs without bytes or duplicates, in order.
[[nodiscard]] std::vector<Blob> chunks_of(const std::vector<const FileContent*>& contents);

struct PartitionRows {
  table::Table table;                                ///< May have no rows.
  std::shared_ptr<const table::RowOrigins> origins;  ///< Those of its columns.
};

/// Reads a partition from its chunks(). Throws Error(kInvalidInput), naming the file and line,
/// or Error(kCancelled) after a stop request.
[[nodiscard]] PartitionRows read_partition(const Partition& partition,
                                           const table::ReadOptions& options,
                                           std::span<const Blob> chunks,
                                           const std::stop_token& stop = {});

/// Keeps the first diagnostic of each code and column. If there are others, it also reports the
/// table's `skipped_rows` with that code, or else their number.
[[nodiscard]] Diagnostics condense(const Diagnostics& of_partitions,
                                   const std::map<std::string, std::uint64_t>& skipped_rows = {});

}  // namespace gradmill::pipeline
