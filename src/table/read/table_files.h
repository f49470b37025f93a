// Decides which files of a directory form its table.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/diagnostic.h"
#include "table/read/source/file_system.h"

namespace gradmill::table {

struct TableListing {
  std::vector<std::string> files;  ///< In natural order: part2 before part10.
  /// The subdirectories that are no partitions but may hold tables, each with a final slash, and
  /// the files of FileKind::kSidecar. The caller must report them; see ignored_files_note().
  std::vector<std::string> ignored{};
};

/// Lists the table files of a directory and of its `key=value` subdirectories, in all formats. Any
/// other path, including "-", is returned as the only file. Opens a file only to compare it with a
/// compressed file of the same name, which is omitted if it is a copy.
///
/// Throws Error(kInvalidInput), naming the file, if the directory is unreadable, has no table, has
/// a file of FileKind::kUnknown or one name in two formats, or overlaps a lakehouse table.
[[nodiscard]] TableListing list_tables(const std::string& path,
                                       const FileSystem& file_system = local_files());

/// Returns the files of list_tables(), for callers that do not read them as the command's input.
[[nodiscard]] inline std::vector<std::string> list_table_files(
    const std::string& path, const FileSystem& file_system = local_files()) {
  return list_tables(path, file_system).files;
}

/// Names the files and directories that a command does not read. `ignored` must not be empty.
[[nodiscard]] Diagnostic ignored_files_note(std::span<const std::string> ignored);

}  // namespace gradmill::table
