#include "table/read/read_table.h"

#include <numeric>
#include <utility>

#include "base/error.h"
#include "table/byte_input.h"
#include "table/read/array_table.h"
#include "table/read/formats/file_format.h"
#include "table/read/join_files.h"
#include "table/read/partitions.h"
#include "table/read/source/lakehouse.h"

namespace gradmill::table {
namespace {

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
    of_next.format.prefers_decimal_comma |=
        tables.back().decimal == ',' && !options.has_independent_rows();
  }
  Table table = join_files(std::move(tables), options);
  add_partition_columns(table, files, options);
  return table;
}

Table read_tables(std::span<const std::string> paths,
                  const ReadOptions& options,
                  std::vector<std::string>* files) {
  TableListing all;
  for (const std::string& path : paths) {
    const TableListing listing = list_tables(path);
    if (paths.size() > 1) {  // A shell pattern such as orders/*.parquet stands for the directory.
      refuse_local_lakehouse_above(std::filesystem::path(path).parent_path(), listing.files);
    }
    all.files.append_range(listing.files);
    all.ignored.append_range(listing.ignored);
  }
  Table table = read_table(all.files, options);
  if (!all.ignored.empty()) {
    table.notes.push_back(ignored_files_note(all.ignored));
  }
  if (files != nullptr) {
    *files = std::move(all.files);
  }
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
