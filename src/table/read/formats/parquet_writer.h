// Writes Parquet files with pyarrow in a worker process.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/spill_file.h"

namespace gradmill::table {

class TableWorker;

/// Returns whether `path` ends in .parquet, in any case.
[[nodiscard]] bool is_parquet_path(std::string_view path);

/// Throws Error(kInvalidInput), with the install command, if the 'parquet' extra is missing.
void check_parquet_support();

struct ParquetColumn {
  enum class Type {
    kText,
    kNumber,    ///< 64-bit floating point.
    kInferred,  ///< Integer, floating point or Boolean if that loses nothing (unlike 007), or text.
  };

  std::string name;
  Type type = Type::kInferred;
};

/// Collects rows in a temporary file and converts them at the end. Not thread-safe.
class ParquetWriter {
 public:
  /// Throws like check_parquet_support().
  explicit ParquetWriter(std::vector<ParquetColumn> columns);
  ~ParquetWriter();

  /// Appends RFC 4180 rows in UTF-8, without a header. An empty field is null. A row may span
  /// several calls. Throws Error(kFailed) if the disk is full.
  void append_csv(std::string_view rows);
  /// Passes the Parquet file to `write` in chunks. Throws Error if the conversion fails.
  void finish(const std::function<void(std::string_view)>& write);

 private:
  std::vector<ParquetColumn> columns_;
  std::unique_ptr<TableWorker> worker_;
  SpillFile rows_;
};

}  // namespace gradmill::table
