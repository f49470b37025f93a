#include "pipeline/split/partition.h"

#include <unistd.h>

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/formats/text.h"
#include "base/plain_text.h"
#include "base/spill_file.h"
#include "model/signature.h"
#include "pipeline/read/blob_files.h"
#include "table/cell_text.h"
#include "table/read/csv/text_buffer.h"
#include "table/read/formats/arrow_table.h"
#include "table/read/join_files.h"
#include "table/read/partitions.h"
#include "table/read/source/names.h"

namespace gradmill::pipeline {
namespace {

/// A temporary copy of a file that has only the contents of a range, and holes elsewhere.
class SparseCopy final : public table::ByteSource {
 public:
  SparseCopy(const FileRange& range, const BlobLoader& load) {
    write("PAR1", 0);
    ExtentReader reader(load);
    for (const auto& [start, content] : range.contents) {
      std::uint64_t offset = start;
      for (const FileExtent& extent : content) {
        write(reader.view(extent), offset);
        offset += extent.bytes;
      }
    }
  }

  /// Only a worker reads the file, through its descriptor.
  [[nodiscard]] std::size_t read(std::span<char> /*buffer*/) override { return 0; }
  [[nodiscard]] int descriptor() const override { return file_.descriptor().get(); }

 private:
  void write(std::string_view bytes, std::uint64_t offset) const {
    if (::pwrite(
            file_.descriptor().get(), bytes.data(), bytes.size(), static_cast<off_t>(offset)) !=
        std::ssize(bytes)) {
      throw Error(ErrorCode::kFailed,
                  "cannot write a temporary file; set TMPDIR to a directory with free space");
    }
  }

  SpillFile file_;
};

table::FileTable read_parquet_range(const FileRange& range,
                                    const table::ReadOptions& options,
                                    std::uint64_t bytes_max,
                                    const BlobLoader& load,
                                    table::RowOrigins& origins,
                                    table::ParquetRangeReader& reader) {
  table::ByteInput input(std::make_unique<SparseCopy>(range, load), range.path, bytes_max);
  table::FileTable file;
  file.name = input.name();
  file.table = reader.read(input, options, range.first_row, range.rows);
  require_input(file.table.rows() == range.rows,
                file.name + ": has fewer rows than its footer declares; copy or export it again");
  for (std::uint64_t row = 0; row < range.rows; ++row) {
    origins.rows.push_back({range.file, range.first_row + row + 1});
  }
  return file;
}

table::FileTable read_text_range(const FileRange& range,
                                 table::ReadOptions options,
                                 const BlobLoader& load,
                                 table::RowOrigins& origins,
                                 const std::stop_token& stop) {
  const TextRange& text = range.text.value();
  const std::vector<std::string> names = text.column_names();
  BinaryReader::require(text.columns > 0 && text.columns <= text.layout.width &&
                        (names.empty() || names.size() == text.layout.width));
  const Blob prefix = make_blob('\n' + text.header_row);
  const Blob ending = make_blob(text.ending);
  FileContents contents = {{range.path, {{prefix.ref, 0, prefix.ref.bytes}}}};
  std::ranges::copy(range.contents.at(0), std::back_inserter(contents[range.path]));
  contents[range.path].push_back({ending.ref, 0, ending.ref.bytes});
  const auto load_any = [&](const BlobRef& ref) {
    return ref == prefix.ref ? prefix : ref == ending.ref ? ending : load(ref);
  };
  table::ByteInput input = BlobFiles(contents, load_any).open(range.path);
  table::TextLayout layout = text.layout;
  layout.first_line -= table::count_line_endings(text.header_row);
  options.format.encoding.clear();
  options.stop = stop;
  std::vector<std::uint64_t> lines;
  table::FileTable file = table::read_text_rows(input, options, layout, lines);
  table::Table& rows = file.table;
  rows.tracked_rows = model::rows_from(0, rows.rows());
  if (!text.header_row.empty()) {
    require_input(!lines.empty() && lines.front() == layout.first_line,
                  file.name + ": its header is not a regular row; remove the lines above it");
    table::remove_header(rows);
  }
  if (!names.empty()) {
    table::set_names(rows, names);
  }
  for (; rows.columns.size() > text.columns; rows.columns.pop_back()) {
    const table::Cells& cells = rows.columns.back().cells;
    const auto value = std::find_if(
        cells.begin(), cells.end(), [](table::Cell cell) { return !cell.is_missing(); });
    if (value != cells.end()) {
      throw invalid_input(
          fmt::format("{}: line {} has a value in column {}, which has no name and is empty in the "
                      "first rows; name it in a header",
                      file.name,
                      lines[rows.tracked_rows[value.row()]],
                      rows.columns.size()));
    }
  }
  for (const std::uint32_t row : std::exchange(rows.tracked_rows, {})) {
    origins.rows.push_back({range.file, lines[row]});
  }
  return file;
}

PartitionRows read_parsed(const Partition& partition, std::string_view bytes) {
  table::Table rows = table::decode_table(bytes);
  const auto origins = std::make_shared<table::RowOrigins>();
  origins->unit = table::RowOrigins::Unit::kRowOfTable;
  for (const FileRange& range : partition.ranges) {
    BinaryReader::require(range.rows <= rows.rows() - origins->rows.size());
    origins->paths[range.file] = range.path;
    for (std::uint64_t n = 0; n < range.rows; ++n) {
      origins->rows.push_back({range.file, partition.first_row + origins->rows.size() + 1});
    }
  }
  BinaryReader::require(origins->rows.size() == rows.rows());
  table::set_origins(rows, origins);
  return {std::move(rows), origins};
}

}  // namespace

std::vector<std::string> TextRange::column_names() const {
  const std::string row = header_row + '\n';  // A final carriage return would not end it.
  std::string_view rest = row;
  return names.empty() ? table::take_row(rest, layout.dialect) : names;
}

std::uint64_t Partition::rows() const {
  std::uint64_t sum = 0;
  for (const FileRange& range : ranges) {
    sum += range.rows;
  }
  return sum;
}

std::vector<Blob> Partition::chunks() const {
  if (parsed) {
    return {{*parsed, nullptr}};
  }
  std::vector<const FileContent*> contents;
  for (const FileRange& range : ranges) {
    for (const auto& [offset, content] : range.contents) {
      contents.push_back(&content);
    }
  }
  return chunks_of(contents);
}

std::vector<Blob> chunks_of(const std::vector<const FileContent*>& contents) {
  std::set<BlobRef> seen;
  std::vector<Blob> chunks;
  for (const FileContent* const content : contents) {
    for (const FileExtent& extent : *content) {
      if (seen.insert(extent.chunk).second) {
        chunks.push_back({extent.chunk, nullptr});
      }
    }
  }
  return chunks;
}

PartitionRows read_partition(const Partition& partition,
                             const table::ReadOptions& options,
                             std::span<const Blob> chunks,
                             const std::stop_token& stop) {
  BinaryReader::require(!partition.ranges.empty());
  const BlobLoader load = loader_of({chunks.begin(), chunks.end()});
  if (partition.parsed) {
    return read_parsed(partition, *load(*partition.parsed).bytes);
  }
  const auto origins = std::make_shared<table::RowOrigins>();
  std::optional<table::FileTable> all;
  std::vector<std::string> paths;
  table::ParquetRangeReader parquet(stop);
  for (const FileRange& range : partition.ranges) {
    origins->paths[range.file] = paths.emplace_back(range.path);
    origins->unit =
        range.text ? table::RowOrigins::Unit::kLineOfFile : table::RowOrigins::Unit::kRowOfFile;
    table::FileTable file =
        range.text
            ? read_text_range(range, options, load, *origins, stop)
            : read_parquet_range(range, options, partition.bytes_max, load, *origins, parquet);
    for (table::Column& column : file.table.columns) {
      table::apply_na_values(column, options.format);
    }
    file.table.format = options.format;
    for (table::BadRow& bad : file.table.bad_rows) {  // append_file() names the later files.
      bad.message.insert(0, !all && range.file > 0 ? file.name + ": " : "");
    }
    table::append_file(all, std::move(file));
  }
  PartitionRows result = {std::move(all->table), origins};
  if (!partition.keys.empty()) {
    table::add_partition_columns(
        result.table, paths, {.format = options.format, .expected = partition.keys});
  }
  table::set_origins(result.table, origins);
  return result;
}

Diagnostics condense(const Diagnostics& of_partitions,
                     const std::map<std::string, std::uint64_t>& skipped_rows) {
  Diagnostics kept;
  std::map<std::pair<std::string, std::string>, std::size_t> counts;
  for (const Diagnostic& diagnostic : of_partitions) {
    if (++counts[{diagnostic.code, diagnostic.column}] == 1) {
      kept.push_back(diagnostic);
    }
  }
  for (Diagnostic& first : kept) {
    if (const std::size_t count = counts[{first.code, first.column}]; count > 1) {
      first.message +=
          skipped_rows.contains(first.code)
              ? fmt::format(" (in one partition; {} rows in all)", skipped_rows.at(first.code))
              : fmt::format(" (the first of {} such reports on parts of the table)", count);
    }
  }
  return kept;
}

}  // namespace gradmill::pipeline
