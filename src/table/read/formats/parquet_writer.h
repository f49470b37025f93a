// Writes Parquet files with pyarrow in a worker process.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"
#include "base/spill_file.h"

namespace gradmill::table {

class TableWorker;

/// Returns whether `path` ends in .parquet, in any case.
[[nodiscard]] bool is_parquet_path(std::string_view path);

/// Throws Error(kInvalidInput), with the install command, if the 'parquet' extra is missing.
void check_parquet_support();

/// An output column. It gets its `arrow_type`, or else the first of its `types`, or else is text.
struct ParquetColumn {
  static constexpr unsigned kInteger = 1;
  static constexpr unsigned kNumber = 2;  ///< 64-bit floating point.
  static constexpr unsigned kBoolean = 4;

  std::string name;
  unsigned types = kInteger | kNumber | kBoolean;
  std::string arrow_type{};  ///< See Column::arrow_type.

  /// Removes the types that would lose something of `field`, as all would of 007 or 12E3.
  void admit(std::string_view field);
};

auto as_tuple(MaybeConst<ParquetColumn> auto& column) {
  return std::tie(column.name, column.types, column.arrow_type);
}

/// Collects rows in a temporary file and converts them at the end. Not thread-safe.
class ParquetWriter {
 public:
  /// Throws like check_parquet_support().
  ParquetWriter();
  ~ParquetWriter();

  /// Appends RFC 4180 rows in UTF-8, without a header. An empty field is null. A row may span
  /// several calls. Throws Error(kFailed) if the disk is full.
  void append_csv(std::string_view rows);
  /// Passes the Parquet file to `write` in chunks. Throws Error if the conversion fails.
  void finish(const std::vector<ParquetColumn>& columns,
              const std::function<void(std::string_view)>& write);

 private:
  std::unique_ptr<TableWorker> worker_;
  SpillFile rows_;
};

}  // namespace gradmill::table
