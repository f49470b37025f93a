#include "table/read/partitions.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <vector>

#include "base/formats/text.h"
#include "table/cell_text.h"
#include "table/unicode.h"

namespace gradmill::table {
namespace {

constexpr std::string_view kNullPartition = "__HIVE_DEFAULT_PARTITION__";

struct PartitionKey {
  std::string name;
  std::vector<std::string> values;  // For each file; empty if missing.
};

/// Decodes %XX. As in Hive, any other percent sign is literal.
std::string unescape_partition_text(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    unsigned char byte = 0;
    const bool is_escape =
        text.size() >= 3 && text.front() == '%' &&
        std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr == text.data() + 3;
    result += is_escape ? static_cast<char>(byte) : text.front();
    text.remove_prefix(is_escape ? 3 : 1);
  }
  return normalized_text(result);
}

std::vector<PartitionKey> partition_keys(std::span<const std::string> files) {
  std::vector<PartitionKey> keys;
  for (std::size_t n = 0; n < files.size(); ++n) {
    for (const std::filesystem::path& directory : partition_directories(files[n])) {
      const std::string_view text = directory.native();
      const std::size_t equals = text.find('=');
      const std::size_t start = text.rfind(':', equals) + 1;  // Skips a scheme such as "store:".
      const std::string name = unescape_partition_text(text.substr(start, equals - start));
      auto key = std::ranges::find(keys, name, &PartitionKey::name);
      if (key == keys.end()) {
        key = keys.insert(key, {name, std::vector<std::string>(files.size())});
      }
      const std::string_view value = text.substr(equals + 1);
      key->values[n] = value == kNullPartition ? "" : unescape_partition_text(value);
    }
  }
  return keys;
}

/// A directory that all files share, such as runs/seed=1, need not be a partition.
bool is_wanted(const PartitionKey& key, const ReadOptions& options) {
  const bool varies = std::ranges::count(key.values, key.values.front()) < std::ssize(key.values);
  return (varies && options.expected.empty()) ||
         std::ranges::contains(options.expected, key.name) ||
         std::ranges::contains(options.ignored, key.name) ||
         (options.needed && options.needed->contains(key.name));
}

Column partition_column(const PartitionKey& key,
                        std::span<const std::size_t> file_ends,
                        const ReadOptions& options) {
  Column column;
  column.name = key.name;
  for (std::size_t n = 0; n < file_ends.size(); ++n) {
    const std::vector<Cell> cells(file_ends[n] - column.cells.size(),
                                  column.parse(column.cells.size(), key.values[n]));
    column.cells.append(cells);
  }
  apply_na_values(column, options.format);
  return column;
}

}  // namespace

bool is_partition_name(std::string_view name) {
  return name.contains('=') && !name.starts_with('=') && !name.starts_with('.');
}

std::filesystem::path partition_directories(const std::filesystem::path& file) {
  std::filesystem::path directories;
  for (const std::filesystem::path& name : file.lexically_normal().parent_path()) {
    directories = is_partition_name(name.native()) ? directories / name : "";
  }
  return directories;
}

void add_partition_columns(Table& table,
                           std::span<const std::string> files,
                           const ReadOptions& options) {
  Table added;
  for (const PartitionKey& key : partition_keys(files)) {
    if (!is_wanted(key, options) || std::ranges::contains(table.columns, key.name, &Column::name)) {
      continue;
    }
    if (table.has_header) {
      added.columns.push_back(partition_column(key, table.file_ends, options));
    } else {
      table.notes.push_back({.code = "partition_ignored",
                             .column = key.name,
                             .message = "the partition key " + formats::in_quotes(key.name) +
                                        " is ignored; to use it, write the files with a header"});
    }
  }
  table.columns.insert(table.columns.begin(),
                       std::make_move_iterator(added.columns.begin()),
                       std::make_move_iterator(added.columns.end()));
}

}  // namespace gradmill::table
