#include "table/read/read_table.h"

#include <algorithm>
#include <filesystem>
#include <numeric>
#include <system_error>
#include <utility>

#include "base/buckets.h"
#include "base/error.h"
#include "base/formats/natural_order.h"
#include "base/plain_text.h"
#include "table/read/array_table.h"
#include "table/read/byte_input.h"
#include "table/read/csv/text_input.h"
#include "table/read/formats/file_format.h"
#include "table/read/join_files.h"
#include "table/read/partitions.h"

namespace gradmill::table {
namespace {

/// Selects the files that end in one of `endings`, optionally followed by .gz or .zip.
std::vector<std::string> files_ending(const std::vector<std::string>& files,
                                      std::initializer_list<std::string_view> endings) {
  std::vector<std::string> found;
  for (const std::string& file : files) {
    const std::string name = uncompressed_name(to_lower_ascii(file));
    const auto ends_with = [&](std::string_view ending) { return name.ends_with(ending); };
    if (!is_auxiliary_file(name) && std::any_of(endings.begin(), endings.end(), ends_with)) {
      found.push_back(file);
    }
  }
  return found;
}

/// Selects the array files. Label files are skipped because they are read with their features.
std::vector<std::string> array_files(const std::vector<std::string>& files,
                                     const FileSystem& file_system) {
  std::vector<std::string> arrays = files_ending(files, {".npy", ".npz", "idx3-ubyte"});
  for (const std::string& file : files) {
    std::erase(arrays, find_label_file(file, file_system).value_or(""));
  }
  return arrays;
}

/// Selects the files of the first format that is present, because others are usually copies.
std::vector<std::string> files_of_one_format(const std::vector<std::string>& all,
                                             const FileSystem& file_system) {
  for (const std::vector<std::string>& files :
       {files_ending(all, {".csv", ".tsv", ".txt", ".data", ".dat"}),
        array_files(all, file_system),
        files_ending(all, {".parquet"}),
        files_ending(all, {".arrow", ".arrows", ".feather"}),
        files_ending(all, {".jsonl", ".ndjson"}),
        files_ending(all, {".xlsx"})}) {
    if (!files.empty()) {
      return files;
    }
  }
  return {};
}

/// Lists the entries of a directory, with each partition directory replaced by its own entries.
std::vector<std::string> list_through_partitions(const std::string& directory,
                                                 const FileSystem& file_system) {
  std::vector<std::string> entries;
  for (std::vector<std::string> pending = file_system.list(directory); !pending.empty();) {
    const std::filesystem::path entry = pending.back();
    pending.pop_back();
    if (is_partition_name(entry.filename().native()) && file_system.is_directory(entry)) {
      std::ranges::move(file_system.list(entry), std::back_inserter(pending));
    } else {
      entries.push_back(entry);
    }
  }
  return entries;
}

/// Rejects tables beside partition directories, where either could be the data.
void check_same_depth(std::vector<std::string> entries,
                      const std::string& chosen,
                      const FileSystem& file_system) {
  const auto depth = [](const std::string& path) { return std::ranges::count(path, '/'); };
  std::erase_if(entries, [&](const std::string& entry) { return depth(entry) == depth(chosen); });
  if (const auto others = files_of_one_format(entries, file_system); !others.empty()) {
    throw invalid_input(
        plain_line(chosen + " and " + std::ranges::min(others)) +
        " are not partitioned alike; name the files to read instead of their directory");
  }
}

FileTable read_file_table(ByteInput input,
                          const std::string& path,
                          const ReadOptions& options,
                          RawRows* raw = nullptr,
                          const FileSystem& file_system = local_files()) {
  if (!is_array_file(input.start())) {
    return read_any_format(input, options, raw);
  }
  options.reject_explicit({"delimiter", "decimal", "header", "encoding", "sheet"}, input.name());
  FileTable file;
  file.name = input.name();
  file.table = read_array_table(input, path, options.expected.empty(), file_system);
  return file;
}

void check_is_text(ByteInput& input) {
  if (is_array_file(input.start())) {
    throw invalid_input(input.name() +
                        ": array files are only supported on the command line; save it as CSV");
  }
}

}  // namespace

std::vector<std::string> list_table_files(const std::string& path, const FileSystem& file_system) {
  if (!file_system.is_directory(path)) {
    require_input(!path.contains("://") || is_s3_url(path) || file_system.is_regular_file(path),
                  plain_line(path.substr(0, path.find("://"))) +
                      ":// URLs are not supported; use s3:// or https://");
    return {path};
  }
  std::vector<std::string> all = list_through_partitions(path, file_system);
  // If both data.csv and data.csv.gz exist, read the rows only once.
  std::erase_if(all, [&](std::filesystem::path file) {
    return (file.extension() == ".gz" || file.extension() == ".zip") &&
           file_system.is_regular_file(file.replace_extension());
  });
  std::vector<std::string> files = files_of_one_format(all, file_system);
  if (files.empty()) {
    throw invalid_input(plain_line(path) +
                        ": contains no table files; expected .csv, .tsv, .txt, .data, " +
                        ".dat, .parquet, .arrow, .jsonl, .xlsx, .npy, .npz or idx3-ubyte");
  }
  for (const std::string& file : files) {
    if (!file_system.is_regular_file(file)) {  // Skipping it would silently change the model.
      throw invalid_input(plain_line(file) + ": is not a regular file, or is a broken link");
    }
  }
  std::sort(files.begin(), files.end(), formats::natural_less);
  check_same_depth(std::move(all), files.front(), file_system);
  return files;
}

Table read_table(std::span<const std::string> files,
                 const ReadOptions& options,
                 const FileSystem& file_system) {
  std::vector<FileTable> tables;
  ReadOptions of_next = options;
  for (const std::string& file : files) {
    ByteInput input = file_system.open(file);
    if (input.bytes_max() != UINT64_MAX) {  // The readers of arrays cannot enforce a limit.
      check_is_text(input);
    }
    tables.push_back(read_file_table(std::move(input), file, of_next, nullptr, file_system));
    of_next.format.prefers_decimal_comma |= tables.back().decimal == ',';
  }
  Table table = join_files(std::move(tables), options);
  add_partition_columns(table, files, options);
  return table;
}

Table parse_table(std::string_view text, const std::string& name, const ReadOptions& options) {
  std::vector<FileTable> tables;
  tables.push_back(read_file_table(ByteInput(text, name), "", options));
  return join_files(std::move(tables), options);
}

Table read_untrusted_table(ByteInput input, const ReadOptions& options) {
  check_is_text(input);
  std::vector<FileTable> tables;
  tables.push_back(read_file_table(std::move(input), "", options));
  const std::string name = tables.front().name;
  Table table = join_files(std::move(tables), options);
  add_partition_columns(table, {&name, 1}, options);
  return table;
}

Table read_untrusted_table(ByteInput input, const ReadOptions& options, RawRows& raw) {
  check_is_text(input);
  std::vector<FileTable> tables;
  Table& all = tables.emplace_back(read_file_table(std::move(input), "", options, &raw)).table;
  const std::size_t width = all.columns.size();
  all.tracked_rows.resize(all.rows());
  std::iota(all.tracked_rows.begin(), all.tracked_rows.end(), 0U);
  Table table = join_files(std::move(tables), options);
  if (table.tracked_rows.front() > 0) {
    raw.names = raw.fields_of(0);
  }
  raw.names.resize(width);
  // Untracked rows are the restored all-missing rows at the start of the table.
  std::vector<std::size_t> starts(table.rows() - table.tracked_rows.size(), raw.text.size());
  raw.text.append(width - 1, raw.dialect.delimiter).push_back('\n');
  for (const std::uint32_t row : std::exchange(table.tracked_rows, {})) {
    starts.push_back(raw.starts[row]);
  }
  raw.starts = std::move(starts);
  return table;
}

}  // namespace gradmill::table
