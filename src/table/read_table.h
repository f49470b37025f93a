// Entry points for reading tables from files, directories, standard input and memory.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/byte_input.h"
#include "table/raw_rows.h"
#include "table/table.h"

namespace gradmill::table {

/// Expands `path` to a list of table files. A directory yields its files with a supported extension
/// in natural order (part2 before part10); any other path, including "-", is returned as is. Throws
/// Error(kInvalidInput) if a directory is unreadable or contains no table files.
[[nodiscard]] std::vector<std::string> list_table_files(const std::string& path);

/// Reads `files` ("-" is standard input) and concatenates their rows. The format, dialect and
/// header of each file are detected automatically. Files with headers may order their columns
/// differently.
///
/// Header detection is unreliable on very few rows, so callers that know the column names, such as
/// those of a trained model, should pass them as `expected` ("1", "2", ... for a headerless table).
/// Throws Error(kInvalidInput) with a one-line message that names the file and the problem.
[[nodiscard]] Table read_table(std::span<const std::string> files,
                               std::span<const std::string> expected = {});

/// Reads the same files repeatedly, so that callers can try different decimal separators. Piped
/// input is buffered in memory. Throws the same errors as read_table(). Not thread-safe.
class RereadableFiles {
 public:
  /// Maximum number of bytes of a pipe to buffer for rereading.
  static constexpr std::size_t kPipeBytesMax = std::size_t{64} << 20U;

  /// Creates a reader for the table files `files`. `expected` lists known column names, if any, to
  /// help header detection. Both spans must outlive this object.
  RereadableFiles(std::span<const std::string> files, std::span<const std::string> expected)
      : files_(files), expected_(expected) {}

  /// Reads all files into one table. `separators` selects the decimal separator of each file.
  [[nodiscard]] Table read(std::span<const DecimalSeparator> separators);
  /// Returns whether the input files can be read again, which is false if a pipe was too large to
  /// buffer.
  [[nodiscard]] bool can_be_read_again() const { return can_be_read_again_; }

 private:
  [[nodiscard]] ByteInput open(std::size_t file);

  std::span<const std::string> files_;
  std::span<const std::string> expected_;
  std::map<std::size_t, ByteInput> pipes_;  // Fully buffered pipes, by file index.
  bool can_be_read_again_ = true;
};

/// Parses a table from the uncompressed file contents `text`, like read_table(). `name` is the file
/// name to use in messages.
[[nodiscard]] Table parse_table(std::string_view text,
                                const std::string& name,
                                std::span<const std::string> expected = {});

/// Reads a table from untrusted input, such as an upload, like read_table(). Rejects array formats
/// because the decompressed size of an .npz archive is unbounded.
[[nodiscard]] Table read_untrusted_table(ByteInput input,
                                         std::span<const std::string> expected = {},
                                         DecimalSeparator sign = DecimalSeparator::kDetect);
/// Reads a table from untrusted input and also stores the original text of each row in `raw`.
[[nodiscard]] Table read_untrusted_table(ByteInput input,
                                         std::span<const std::string> expected,
                                         RawRows& raw,
                                         DecimalSeparator sign = DecimalSeparator::kDetect);

}  // namespace gradmill::table
