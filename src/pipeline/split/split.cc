#include "pipeline/split/split.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/plain_text.h"
#include "model/signature.h"
#include "pipeline/split/text_scan.h"
#include "table/read/partitions.h"
#include "table/read/source/names.h"

namespace gradmill::pipeline {
namespace {

std::uint64_t bytes_as_text(const table::ParquetRowGroup& group) {
  return std::max(group.uncompressed_bytes, 8 * group.rows * group.columns);
}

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
        target_bytes_(manifest.partition_bytes) {}

  PartitionedTable split(TableSurvey survey) {
    table_.notes = std::move(survey.notes);
    table::Table keys = {
        .columns = {}, .has_header = true, .file_ends = std::vector<std::size_t>(paths_.size())};
    if (survey.texts.empty()) {
      options_.reject_explicit({"delimiter", "header", "encoding"}, paths_.front());
      target_bytes_ *= 4;  // Each range starts a worker process.
      for (std::size_t file = 0; file < paths_.size(); ++file) {
        split_parquet(file, survey.parquet[file]);
      }
    } else {
      keys.has_header = !survey.texts.front().range.column_names().empty();
      table_.columns = survey.texts.front().range.columns;
      scan_text_files(paths_,
                      survey.texts,
                      manifest_,
                      options_,
                      runner_,
                      std::bind_front(&FileSplitter::add, this));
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
    if (table_.partitions.empty() || last_bytes_ + bytes > target_bytes_ ||
        table_.partitions.back().ranges.size() == kFilesPerTaskMax) {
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

  void split_parquet(std::size_t file, const ParquetIndex& index) {
    const FileContent& content = manifest_.contents.at(paths_[file]);
    // One request for a small object is quicker than two for its parts.
    const auto cut = [&](std::uint64_t begin, std::uint64_t end) {
      const FileContent part = content_range(content, begin, end);
      return content.size() > 1 ? runner_.narrow(part) : part;
    };
    const std::uint64_t footer_offset = content_size(content) - index.footer_bytes;
    const FileContent footer = cut(footer_offset, UINT64_MAX);
    FileRange range = {file, paths_[file]};
    std::uint64_t rows = 0;
    std::uint64_t bytes = 0;
    for (const table::ParquetRowGroup& group : index.groups) {
      range.contents[footer_offset] = footer;
      range.contents[group.begin] = cut(group.begin, group.end);
      count_extents(range.contents[group.begin]);
      table_.columns = group.columns;
      rows += group.rows;
      bytes += bytes_as_text(group);
      table::check_decompressed_size(plain_line(paths_[file]),
                                     2 * (range.first_row + rows) * group.columns,
                                     manifest_.limits.table_bytes);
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

  const std::span<const std::string> paths_;
  const Manifest& manifest_;
  const table::ReadOptions& options_;
  StageRunner& runner_;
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
  const bool are_many = paths.size() > kFilesOfLargeTable;
  if (paths.empty() || (!are_many && stored_bytes * kCompressionMax < bytes_min)) {
    return false;
  }
  const std::string& path = paths[largest_file(paths, manifest)];
  const FileContent& content = contents.at(path);
  const std::uint64_t size = content_size(content);
  const table::ByteInput input = BlobFiles(contents, load).open(path);
  std::uint64_t bytes = 0;
  if (is_parquet_input(input)) {
    for (const auto& group : ParquetIndex::read(content, input.name(), load).groups) {
      bytes += bytes_as_text(group);
    }
  } else if (!is_text_input(input)) {
    return false;
  } else if (bytes = size; input.is_compressed()) {
    // A gzip file ends with the size of its last member, modulo 4 GiB.
    const std::string end = ExtentReader(load).read(content_range(content, size - 4, size), 4);
    bytes = std::max<std::uint64_t>(size, decode_binary<std::uint32_t>(end));
  }
  const double expansion =
      static_cast<double>(bytes) / static_cast<double>(std::max<std::uint64_t>(1, size));
  return are_many ||
         expansion * static_cast<double>(stored_bytes) >= static_cast<double>(bytes_min);
}

std::optional<PartitionedTable> split_into_ranges(std::span<const std::string> paths,
                                                  const Manifest& manifest,
                                                  const table::ReadOptions& options,
                                                  StageRunner& runner) {
  options.reject_explicit({"sheet"}, paths.front());
  std::optional<TableSurvey> survey = survey_files(paths, manifest, options, runner);
  return survey ? std::optional(
                      FileSplitter(paths, manifest, options, runner).split(*std::move(survey)))
                : std::nullopt;
}

void register_split_stages() {
  job::register_stage("survey", reporting_errors<survey_stage>);
  job::register_stage("scan", reporting_errors<scan_stage>);
}

void add_objects(Manifest& manifest, StageRunner& runner) {
  for (const ObjectVersion& object : manifest.objects) {
    manifest.contents[object.url] = runner.add_object(object);
  }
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
