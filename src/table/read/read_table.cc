#include "table/read/read_table.h"

#include <numeric>
#include <utility>

#include "base/error.h"
#include "table/byte_input.h"
#include "table/profile/separator_choice.h"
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
  options.reject_explicit({"delimiter", "header", "encoding", "sheet"}, input.name());
  input.stop_on(options.stop);
  FileTable file;
  file.name = input.name();
  file.table = read_array_table(input, path, options.expected.empty(), file_system);
  return file;
}

Table sole_table(FileTable file, const ReadOptions& options) {
  FileJoiner joiner(options);
  joiner.add(std::move(file));
  return std::move(joiner).finish();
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
  FileJoiner joiner(options);
  for (const std::string& file : files) {
    ByteInput input = file_system.open(file);
    if (input.bytes_max() != UINT64_MAX) {  // The readers of arrays cannot enforce a limit.
      check_is_text(input);
    }
    joiner.add(read_file_table(std::move(input), file, options, nullptr, file_system));
  }
  Table table = std::move(joiner).finish();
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
  return sole_table(read_file_table(ByteInput(text, name), "", options), options);
}

Table read_untrusted_table(ByteInput input, const ReadOptions& options) {
  check_is_text(input);
  const std::string name = input.name();
  Table table = sole_table(read_file_table(std::move(input), "", options), options);
  add_partition_columns(table, {&name, 1}, options);
  return table;
}

Table read_untrusted_table(ByteInput input, const ReadOptions& options, RawRows& raw) {
  check_is_text(input);
  FileTable file = read_file_table(std::move(input), "", options, &raw);
  Table& all = file.table;
  const std::size_t width = all.columns.size();
  all.tracked_rows.resize(all.rows());
  std::iota(all.tracked_rows.begin(), all.tracked_rows.end(), 0U);
  Table table = sole_table(std::move(file), options);
  if (table.delimiter != ',' || raw.text.contains('"')) {  // Else no number has a comma.
    raw.decimal = choose_separators(table, [](std::size_t) { return true; }).decimal;
  }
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
