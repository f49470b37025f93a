#include "pipeline/split/split.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/plain_text.h"
#include "model/signature.h"
#include "table/read/array_table.h"
#include "table/read/csv/quoted_lines.h"
#include "table/read/csv/text_buffer.h"
#include "table/read/formats/file_format.h"
#include "table/read/formats/parquet_footer.h"
#include "table/read/join_files.h"
#include "table/read/names.h"
#include "table/read/partitions.h"

namespace gradmill::pipeline {
namespace {

/// Returns the part of the range [begin, end) that lies within a file.
FileContent content_range(const FileContent& content, std::uint64_t begin, std::uint64_t end) {
  FileContent part;
  std::uint64_t at = 0;
  for (const FileExtent& extent : content) {
    const std::uint64_t first = std::max(at, begin);
    if (const std::uint64_t last = std::min(at + extent.bytes, end); first < last) {
      part.push_back({extent.chunk, extent.offset + (first - at), last - first});
    }
    at += extent.bytes;
  }
  return part;
}

std::string last_bytes(const FileContent& content, std::uint64_t count, const BlobLoader& load) {
  const std::uint64_t size = content_size(content);
  return ExtentReader(load).read(content_range(content, size - std::min(size, count), size), count);
}

bool is_parquet_input(const table::ByteInput& input) {
  return input.start().starts_with("PAR1\x15") && !input.is_compressed();
}

struct ParquetIndex {
  ParquetIndex(const FileContent& content, const std::string& name, const BlobLoader& load) {
    const std::string footer = last_bytes(
        content,
        table::parquet_footer_bytes(last_bytes(content, table::kParquetTrailerBytes, load))
            .value_or(0),
        load);
    footer_offset = content_size(content) - footer.size();
    try {
      groups = table::parquet_row_groups(footer);
    } catch (const Error& error) {
      throw with_context(name, error);
    }
  }

  std::uint64_t footer_offset = 0;
  std::vector<table::ParquetRowGroup> groups;
};

std::uint64_t bytes_as_text(const table::ParquetRowGroup& group) {
  return std::max(group.uncompressed_bytes, 8 * group.rows * group.columns);
}

struct RecordSize {
  std::size_t bytes = 0;  ///< 0 if the record is incomplete.
  std::uint64_t lines = 1;
};

/// Measures the first record of `text`. Only a line with a quote needs to be parsed.
RecordSize measure_record(std::string_view text, const table::TextLayout& layout) {
  constexpr std::size_t kSearchedBytes = 16'384;  // The lines may end with carriage returns.
  if (const std::size_t end = text.substr(0, kSearchedBytes).find('\n'); end != text.npos) {
    const std::string_view line = text.substr(0, end);
    const bool is_comment = layout.has_comments && line.starts_with("# ");
    if ((is_comment || line.find('"') == line.npos) && line.find('\r') >= end - 1) {
      return {end + 1};
    }
  }
  const char* at = text.data();
  std::string unquoted;
  std::string_view field;
  table::FieldEnd how = table::FieldEnd::kDelimiter;
  while (how == table::FieldEnd::kDelimiter) {
    how = table::read_field(at, text.data() + text.size(), layout.dialect, unquoted, field);
  }
  const std::string_view record(text.data(), how == table::FieldEnd::kRow ? at : text.data());
  return {record.size(), table::count_line_endings(record)};
}

/// Streams the records of a text file. Its arguments must outlive it.
class RecordScanner {
 public:
  RecordScanner(table::ByteInput& input,
                const table::ReadOptions& options,
                const table::TextLayout& layout)
      : offset_(input.start().starts_with("\xEF\xBB\xBF") ? 3 : 0),
        buffer_(input, options),
        layout_(layout) {
    while (line() < layout.first_line && !take(/*is_line=*/true).empty()) {
    }
  }

  [[nodiscard]] std::uint64_t offset() const { return offset_; }
  [[nodiscard]] std::uint64_t line() const { return buffer_.line(); }
  [[nodiscard]] bool converts() const { return buffer_.input().converts(); }
  /// Returns the next record, which is valid until the next call, or nothing at the end.
  std::string_view next() { return take(/*is_line=*/false); }
  /// Like next(), but skips blank lines.
  std::string_view next_row() {
    std::string_view record = next();
    while (!record.empty() && record.find_first_not_of(" \t\r\n") == record.npos) {
      record = next();
    }
    return record;
  }

 private:
  std::string_view take(bool is_line) {
    for (;;) {
      const std::string_view rest = std::string_view(buffer_.text()).substr(taken_);
      const RecordSize size =
          is_line ? RecordSize{table::first_line_of(rest).size()} : measure_record(rest, layout_);
      if (size.bytes > 0 && (!is_line || size.bytes < rest.size() || rest.ends_with('\n'))) {
        taken_ += size.bytes;
        offset_ += size.bytes;
        buffer_.advance_lines(size.lines);
        return rest.substr(0, size.bytes);
      }
      buffer_.discard(std::exchange(taken_, 0));
      if (buffer_.text().size() > table::kRowBytesMax || !buffer_.read_more()) {
        return buffer_.text().empty() ? std::string_view() : throw buffer_.unfinished_row();
      }
    }
  }

  std::uint64_t offset_;
  table::TextBuffer buffer_;
  const table::TextLayout& layout_;
  std::size_t taken_ = 0;
};

class FileSplitter {
 public:
  FileSplitter(std::span<const std::string> paths,
               const Manifest& manifest,
               const table::ReadOptions& options,
               StageRunner& runner)
      : paths_(paths),
        manifest_(manifest),
        options_(options),
        runner_(runner),
        files_(manifest.contents, runner.loader(), manifest.limits.table_bytes),
        target_bytes_(manifest.partition_bytes) {}

  PartitionedTable split() {
    options_.reject_explicit({"sheet"}, paths_.front());
    table::Table keys = {
        .columns = {}, .has_header = true, .file_ends = std::vector<std::size_t>(paths_.size())};
    if (is_parquet_input(files_.open(paths_.front()))) {
      options_.reject_explicit({"delimiter", "decimal", "header", "encoding"}, paths_.front());
      target_bytes_ *= 4;  // Each range starts a worker process.
      for (std::size_t file = 0; file < paths_.size(); ++file) {
        split_parquet(file);
      }
    } else {
      const std::vector<TextFile> texts = examine_text_files();
      keys.has_header = !texts.front().range.names.empty();
      for (std::size_t file = 0; file < paths_.size(); ++file) {
        split_text(file, texts[file]);
      }
    }
    require_input(table_.rows > 0, plain_line(paths_.front()) + ": has a header but no data rows");
    table::add_partition_columns(keys, paths_, options_);
    std::ranges::copy(keys.notes, std::back_inserter(table_.notes));
    table_.columns += keys.columns.size();
    for (Partition& partition : table_.partitions) {
      std::ranges::transform(
          keys.columns, std::back_inserter(partition.keys), &table::Column::name);
    }
    return std::move(table_);
  }

 private:
  struct TextFile {
    TextRange range;
    bool starts_with_header = false;
  };

  /// Bounds the memory of the partitions, which a crafted Parquet footer could make quadratic.
  void count_extents(const FileContent& content) {
    constexpr std::uint64_t kExtentsMax = 1'000'000;
    extents_ += 1 + content.size();
    require_input(extents_ <= kExtentsMax,
                  "the table has too many row groups or files; write it again with larger ones");
  }

  void add(FileRange range, std::uint64_t bytes) {
    for (const auto& [offset, content] : range.contents) {
      count_extents(content);
    }
    if (table_.partitions.empty() || last_bytes_ + bytes > target_bytes_) {
      require_input(
          table_.partitions.size() < kShardsMax,
          fmt::format("the table has more than {} partitions; use fewer rows", kShardsMax));
      table_.partitions.push_back(
          {.first_row = table_.rows, .bytes_max = manifest_.limits.table_bytes});
      last_bytes_ = 0;
    }
    last_bytes_ += bytes;
    table_.bytes += bytes;
    table_.rows += range.rows;
    table_.partitions.back().ranges.push_back(std::move(range));
  }

  /// Returns a range of a file. A short tail becomes a new blob, which saves sending its chunk.
  FileContent cut(std::size_t file, std::uint64_t begin, std::uint64_t end) {
    FileContent part = content_range(manifest_.contents.at(paths_[file]), begin, end);
    if (!part.empty() && begin + part.size() > 1 &&
        16 * part.back().bytes < std::min(part.back().chunk.bytes, target_bytes_)) {
      part.back() = keep(ExtentReader(runner_.loader()).read({part.back()}, UINT64_MAX));
    }
    return part;
  }

  FileExtent keep(std::string bytes) {
    const BlobRef ref = runner_.keep(std::move(bytes));
    return {ref, 0, ref.bytes};
  }

  void split_parquet(std::size_t file) {
    const table::ByteInput input = files_.open(paths_[file]);
    const FileContent& content = manifest_.contents.at(paths_[file]);
    const ParquetIndex index(content, input.name(), runner_.loader());
    const FileContent footer = cut(file, index.footer_offset, UINT64_MAX);
    FileRange range = {file, paths_[file]};
    std::uint64_t rows = 0;
    std::uint64_t bytes = 0;
    for (const table::ParquetRowGroup& group : index.groups) {
      range.contents[index.footer_offset] = footer;
      range.contents[group.begin] = content_range(content, group.begin, group.end);
      count_extents(range.contents[group.begin]);
      table_.columns = group.columns;
      rows += group.rows;
      bytes += bytes_as_text(group);
      input.check_size(2 * (range.first_row + rows) * group.columns);
      if (bytes < target_bytes_ && &group != &index.groups.back()) {
        continue;
      }
      // Several tasks decode a huge row group, and each keeps a part of its rows.
      const std::uint64_t parts = std::min(rows, 1 + bytes / (2 * target_bytes_));
      for (std::uint64_t left = parts; left > 0; --left) {
        range.rows = rows / left;
        add(range, bytes / parts);
        range.first_row += range.rows;
        rows -= range.rows;
      }
      range.contents.clear();
      bytes = 0;
    }
  }

  /// Detects the layouts and headers, by reading the first rows of all files as one table.
  std::vector<TextFile> examine_text_files() {
    constexpr std::size_t kRowsOfAllFiles = 4096;
    constexpr std::size_t kRowsPerFileMin = 32;
    std::vector<TextFile> texts(paths_.size());
    std::vector<table::FileTable> starts;
    table::ReadOptions options = options_;
    for (std::size_t n = 0; n < paths_.size(); ++n) {
      table::ByteInput input = files_.open(paths_[n]);
      starts.push_back(table::read_text_start(input,
                                              options,
                                              kRowsPerFileMin + kRowsOfAllFiles / paths_.size(),
                                              texts[n].range.layout));
      options.format.prefers_decimal_comma |= starts.back().decimal == ',';
      const table::Table& start = starts.back().table;
      std::ranges::copy_if(  // The partitions count the rows that they skip.
          start.notes,
          std::back_inserter(table_.notes),
          [&](const Diagnostic& note) { return !start.skipped_rows.contains(note.code); });
    }
    const table::Table joined = table::join_files(starts, options_);
    table_.columns = joined.columns.size();
    for (std::size_t n = 0, row = 0; n < paths_.size(); row = joined.file_ends[n++]) {
      const table::FileTable& start = starts[n];
      TextRange& range = texts[n].range;
      range.columns = joined.columns.size();
      texts[n].starts_with_header = joined.file_ends[n] - row < start.table.rows();
      if (texts[n].starts_with_header) {
        range.names = start.first_row;
      } else if (start.table.has_header) {
        std::ranges::transform(
            start.table.columns, std::back_inserter(range.names), &table::Column::name);
      } else {
        range.names = start.comment_names.empty() ? texts.front().range.names : start.comment_names;
        range.layout.first_line -= start.empty_rows;
      }
    }
    return texts;
  }

  void split_text(std::size_t file, const TextFile& text) {
    table::ByteInput input = files_.open(paths_[file]);
    RecordScanner scanner(input, options_, text.range.layout);
    const bool is_in_place = !input.is_compressed() && !scanner.converts();
    FileRange range = {file, paths_[file], text.range};
    range.text->header_row = text.starts_with_header ? scanner.next_row() : "";
    for (;;) {
      range.text->layout.first_line = scanner.line();
      // Multiples of the target are also the boundaries of a stored file's chunks.
      const std::uint64_t begin = scanner.offset();
      const std::uint64_t limit = (begin / target_bytes_ + 1) * target_bytes_;
      std::string copy;
      std::string_view record;
      for (range.rows = 0; scanner.offset() < limit && !(record = scanner.next()).empty();
           ++range.rows) {
        copy += is_in_place ? "" : record;
      }
      if (range.rows == 0) {
        return;
      }
      range.contents[0] =
          is_in_place ? cut(file, begin, scanner.offset()) : FileContent{keep(std::move(copy))};
      add(range, scanner.offset() - begin);
    }
  }

  const std::span<const std::string> paths_;
  const Manifest& manifest_;
  const table::ReadOptions& options_;
  StageRunner& runner_;
  const BlobFiles files_;
  std::uint64_t target_bytes_;
  std::uint64_t last_bytes_ = 0;  // Of the last partition.
  std::uint64_t extents_ = 0;
  PartitionedTable table_;
};

/// Estimates the size of a table like bytes_as_text().
std::uint64_t bytes_as_text(const table::Table& rows) {
  std::uint64_t bytes = 0;
  for (const table::Column& column : rows.columns) {
    bytes += std::max<std::uint64_t>(8 * rows.rows(), column.texts.bytes());
  }
  return bytes;
}

}  // namespace

bool has_ranges(std::span<const std::string> paths,
                const Manifest& manifest,
                std::uint64_t partitions_min,
                const BlobLoader& load) {
  const FileContents& contents = manifest.contents;
  const std::uint64_t bytes_min = partitions_min * manifest.partition_bytes;
  std::uint64_t stored_bytes = 0;
  for (const std::string& path : paths) {
    if (!contents.contains(path)) {
      return false;
    }
    stored_bytes += content_size(contents.at(path));
  }
  constexpr std::uint64_t kCompressionMax = 64;  // Small files are not even opened.
  if (stored_bytes * kCompressionMax < bytes_min) {
    return false;
  }
  std::uint64_t bytes = 0;
  std::size_t parquet_files = 0;
  for (const std::string& path : paths) {
    const FileContent& content = contents.at(path);
    const table::ByteInput input = BlobFiles(contents, load).open(path);
    if (is_parquet_input(input)) {
      ++parquet_files;
      for (const auto& group : ParquetIndex(content, input.name(), load).groups) {
        bytes += bytes_as_text(group);
      }
    } else if (table::is_array_file(input.start()) ||
               table::detect_file_format(input.start()) != table::FileFormat::kText) {
      return false;
    } else {  // A gzip file ends with the size of its last member, modulo 4 GiB.
      bytes += std::max<std::uint64_t>(
          content_size(content),
          input.is_compressed() ? decode_binary<std::uint32_t>(last_bytes(content, 4, load)) : 0);
    }
  }
  return bytes >= bytes_min && (parquet_files == 0 || parquet_files == paths.size());
}

PartitionedTable split_into_ranges(std::span<const std::string> paths,
                                   const Manifest& manifest,
                                   const table::ReadOptions& options,
                                   StageRunner& runner) {
  return decode_binary<PartitionedTable>(runner.once(
      [&] { return encode_binary(FileSplitter(paths, manifest, options, runner).split()); }));
}

PartitionedTable split_rows(const table::Table& rows,
                            std::span<const std::string> paths,
                            std::uint64_t partition_bytes,
                            const std::function<BlobRef(std::string)>& keep) {
  PartitionedTable split = {{}, rows.rows(), rows.columns.size(), bytes_as_text(rows), rows.notes};
  const std::uint64_t count =
      std::min({1 + split.bytes / partition_bytes, split.rows, std::uint64_t{kShardsMax}});
  for (std::uint64_t n = 0, file = 0; n < count; ++n) {
    const std::uint64_t first = n * split.rows / count;
    const std::uint64_t end = (n + 1) * split.rows / count;
    Partition& partition = split.partitions.emplace_back(Partition{.first_row = first});
    partition.parsed = keep(count == 1 ? table::encode_table(rows)
                                       : table::encode_table(table::select_rows(
                                             rows, model::rows_from(first, end - first))));
    for (std::uint64_t row = first; row < end; row += partition.ranges.back().rows) {
      while (rows.file_ends.at(file) <= row) {
        ++file;
      }
      partition.ranges.push_back(
          {.file = file, .path = paths[file], .rows = std::min(end, rows.file_ends[file]) - row});
    }
  }
  return split;
}

}  // namespace gradmill::pipeline
