// Entry points for reading tables from files, directories, standard input and memory.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/byte_input.h"
#include "table/read/source/file_system.h"
#include "table/read/source/raw_rows.h"
#include "table/read/table_files.h"
#include "table/read_options.h"
#include "table/table.h"

namespace gradmill::table {

/// Reads `files` ("-" is standard input) and concatenates their rows. The format, dialect and
/// header of each file are detected unless `options` specifies them. Numbers with two readings
/// are left to infer_schema() or a model. Files with headers may order
/// their columns differently. See also add_partition_columns(). Throws Error(kInvalidInput) with a
/// one-line message that names the file and the problem.
[[nodiscard]] Table read_table(std::span<const std::string> files,
                               const ReadOptions& options = {},
                               const FileSystem& file_system = local_files());

/// Reads the files of list_tables() for each of `paths` as one table, with a note if there are
/// ignored subdirectories. `files`, if given, receives their paths. Throws like both functions.
[[nodiscard]] Table read_tables(std::span<const std::string> paths,
                                const ReadOptions& options,
                                std::vector<std::string>* files = nullptr);

/// Parses a table from the uncompressed file contents `text`, like read_table(). `name` is the file
/// name to use in messages.
[[nodiscard]] Table parse_table(std::string_view text,
                                const std::string& name,
                                const ReadOptions& options = {});

/// Reads a table from untrusted input, such as an upload, like read_table(). Rejects array formats
/// because the decompressed size of an .npz archive is unbounded.
[[nodiscard]] Table read_untrusted_table(ByteInput input, const ReadOptions& options = {});
/// Reads a table from untrusted input and also stores the original text of each row in `raw`.
[[nodiscard]] Table read_untrusted_table(ByteInput input, const ReadOptions& options, RawRows& raw);

}  // namespace gradmill::table
