// Locates and joins the row groups of Parquet files without decoding them, and so without pyarrow.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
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

/// Writes one file with the row groups of all `files`, which ParquetWriter must have written with
/// the same columns. Throws Error(kInvalidInput) if one is malformed.
void concatenate_parquet(std::span<const std::string_view> files,
                         const std::function<void(std::string_view)>& write);

}  // namespace gradmill::table
