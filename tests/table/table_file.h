// Test helpers for creating and inspecting tables.
#pragma once

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

#include "table/profile/schema.h"
#include "table/read/read_table.h"

namespace gradmill::table {

/// A temporary file with the given content, deleted on destruction.
class TableFile {
 public:
  explicit TableFile(std::string_view content) {
    static int count = 0;
    path_ = std::filesystem::temp_directory_path() /
            ("gradmill-table-" + std::to_string(::getpid()) + "-" + std::to_string(++count));
    std::ofstream(path_, std::ios::binary) << content;
  }
  TableFile(const TableFile&) = delete;
  TableFile& operator=(const TableFile&) = delete;
  ~TableFile() { std::filesystem::remove(path_); }

  [[nodiscard]] std::string path() const { return path_; }

 private:
  std::filesystem::path path_;
};

inline Table table_of(std::string_view content) {
  const TableFile file(content);
  const std::string path = file.path();
  return read_table({&path, 1});
}

/// Infers the schema of a copy of `table`.
inline Schema schema_of(Table table, const SchemaOptions& options) {
  return infer_schema(table, options);
}

/// Returns the cells of a column formatted as strings.
inline std::vector<std::string> column_strings(const Table& table, std::size_t column) {
  std::vector<std::string> words;
  for (const Cell cell : table.columns.at(column).cells) {
    words.push_back(table.columns[column].format_cell(cell));
  }
  return words;
}

}  // namespace gradmill::table
