// Tables from files.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/byte_input.h"
#include "table/table.h"
#include "table/written_rows.h"

namespace gradmill::table {

/// The files that make a table: the one of this name, "-" for standard input, or those of a folder
/// that end as tables do, in the order in which people number them. Throws Error(kInvalidInput) if
/// a folder has none.
[[nodiscard]] std::vector<std::string> files_of(const std::string& path);

/// Whether none of the files is a pipe, so that they can be read a second time.
[[nodiscard]] bool can_be_read_again(std::span<const std::string> files);

/// The rows of all files, one after the other, in the dialect of each. The first row of a file is
/// that of the names if it reads like that: what these are goes by all rows. Files with names may
/// have the columns in any order. Throws Error(kInvalidInput) with one line that names the file and
/// what is wrong with it.
///
/// Of a few rows nobody can tell whether the first one has names. Who knows names of columns that
/// the table should have gives them as `wanted`: numbers alone, if there were no names.
[[nodiscard]] Table read_table(std::span<const std::string> files,
                               std::span<const std::string> wanted = {},
                               DecimalSign sign = DecimalSign::kVoted);

/// As read_table() of one file with this content, which is not packed. Messages call it `name`.
[[nodiscard]] Table table_of_text(std::string_view text,
                                  const std::string& name,
                                  std::span<const std::string> wanted = {});

/// As read_table() of one file that came from elsewhere. It must be text, since nothing bounds what
/// the arrays of an archive unpack to.
[[nodiscard]] Table read_received_table(ByteInput input,
                                        std::span<const std::string> wanted = {},
                                        DecimalSign sign = DecimalSign::kVoted);
/// The same, and tells how each of its rows is written.
[[nodiscard]] Table read_received_table(ByteInput input,
                                        std::span<const std::string> wanted,
                                        WrittenRows& written,
                                        DecimalSign sign = DecimalSign::kVoted);

}  // namespace gradmill::table
