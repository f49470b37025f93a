// Reads Parquet and Arrow IPC files with pyarrow in a worker process.
#pragma once

#include <stop_token>

#include "table/read/byte_input.h"
#include "table/read/read_options.h"
#include "table/table.h"

namespace gradmill::table {

/// Reads a file in batches. Strings are interpreted like CSV fields. Throws Error(kInvalidInput) if
/// the file is corrupt, has a nested column that is needed or would exceed the limit of `input` as
/// CSV, or if pyarrow is missing.
[[nodiscard]] Table read_arrow_table(ByteInput& input, const ReadOptions& options);

/// Reads `count` rows of a Parquet file from row `first` on. It touches only their row groups.
/// Throws Error(kCancelled) after a stop request.
[[nodiscard]] Table read_parquet_rows(ByteInput& input,
                                      const ReadOptions& options,
                                      std::uint64_t first,
                                      std::uint64_t count,
                                      const std::stop_token& stop);

}  // namespace gradmill::table
