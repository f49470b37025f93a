// Tables from files.
#pragma once

#include <cstddef>
#include <map>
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

/// The rows of all files, one after the other, in the dialect of each. The first row of a file is
/// that of the names if it reads like that: what these are goes by all rows. Files with names may
/// have the columns in any order. Throws Error(kInvalidInput) with one line that names the file and
/// what is wrong with it.
///
/// Of a few rows nobody can tell whether the first one has names. Who knows names of columns that
/// the table should have gives them as `wanted`: numbers alone, if there were no names.
[[nodiscard]] Table read_table(std::span<const std::string> files,
                               std::span<const std::string> wanted = {});

/// Files that are read more than once, as by read_table() and with its errors. Not thread-safe.
class RereadFiles {
 public:
  /// A pipe is kept in memory if it has no more than this.
  static constexpr std::size_t kPipeBytesMax = std::size_t{64} << 20U;

  /// Both must outlive it.
  RereadFiles(std::span<const std::string> files, std::span<const std::string> wanted)
      : files_(files), wanted_(wanted) {}

  /// All of them, each with its sign.
  [[nodiscard]] Table read(std::span<const DecimalSign> signs);
  /// False once a pipe has been too long to keep.
  [[nodiscard]] bool can_be_read_again() const { return can_be_read_again_; }

 private:
  [[nodiscard]] ByteInput open(std::size_t file);

  std::span<const std::string> files_;
  std::span<const std::string> wanted_;
  std::map<std::size_t, ByteInput> pipes_;  // Each has all of its bytes as its start.
  bool can_be_read_again_ = true;
};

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
