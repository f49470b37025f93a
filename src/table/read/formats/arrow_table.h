// Reads Parquet and Arrow IPC files with pyarrow in a worker process.
#pragma once

#include <stop_token>

#include "table/byte_input.h"
#include "table/read_options.h"
#include "table/table.h"

namespace gradmill::table {

/// Reads a file in batches. Strings are interpreted like CSV fields. Throws Error(kInvalidInput) if
/// the file is corrupt, has a nested column that is needed or would exceed the limit of `input` as
/// CSV, or if pyarrow is missing.
[[nodiscard]] Table read_arrow_table(ByteInput& input, const ReadOptions& options);

class TableWorker;

/// Reads ranges of Parquet files with one worker process, which takes much longer to start than a
/// small file takes to read. Not thread-safe.
class ParquetRangeReader {
 public:
  explicit ParquetRangeReader(std::stop_token stop) : stop_(std::move(stop)) {}

  /// Like read_arrow_table(), for `count` rows from row `first` on. It touches only their row
  /// groups. Throws Error(kCancelled) after a stop request. Do not call it again after an error.
  [[nodiscard]] Table read(ByteInput& input,
                           const ReadOptions& options,
                           std::uint64_t first,
                           std::uint64_t count);

 private:
  std::stop_token stop_;
  std::shared_ptr<TableWorker> worker_;
};

}  // namespace gradmill::table
