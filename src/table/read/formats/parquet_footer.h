// Locates and joins the row groups of Parquet files without decoding them, and so without pyarrow.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::table {

struct ParquetRowGroup {
  std::uint64_t rows = 0;
  std::uint64_t columns = 0;
  std::uint64_t uncompressed_bytes = 0;
  std::uint64_t begin = UINT64_MAX;  ///< The offset of its first page in the file.
  std::uint64_t end = 0;
};

/// A file ends with the size of its metadata and the magic word.
inline constexpr std::size_t kParquetTrailerBytes = 8;

/// Returns the size of the footer, including `trailer`, or nullopt if that is not a trailer.
[[nodiscard]] std::optional<std::uint64_t> parquet_footer_bytes(std::string_view trailer);

/// Parses an untrusted footer. Throws Error(kInvalidInput) if it is malformed.
[[nodiscard]] std::vector<ParquetRowGroup> parquet_row_groups(std::string_view footer);

/// A file without its footer, which is `metadata` and a trailer.
struct ParquetBody {
  std::string_view pages;  ///< Without the magic word that starts the file.
  std::string_view metadata;

  /// Throws Error(kInvalidInput) if the file is malformed.
  [[nodiscard]] static ParquetBody of(std::string_view file);
};

inline constexpr std::string_view kParquetMagic = "PAR1";

/// Returns the footer of a file that has the magic word and then the pages of several files, which
/// ParquetWriter must have written with the same columns. `parts` has the size of each file's pages
/// and its metadata. Throws Error(kInvalidInput) if that is malformed.
[[nodiscard]] std::string joined_parquet_footer(
    std::span<const std::pair<std::uint64_t, std::string>> parts);

}  // namespace gradmill::table
