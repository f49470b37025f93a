// Reads JSON Lines: one flat JSON object per line.
#pragma once

#include "table/byte_input.h"
#include "table/read_options.h"
#include "table/table.h"

namespace gradmill::table {

/// Reads one column per key, in order of first appearance. Nulls and absent keys are missing
/// values, and strings are interpreted like CSV fields. A malformed or nested line is a bad row.
/// Throws Error(kInvalidInput).
[[nodiscard]] Table read_json_lines(ByteInput& input, const ReadOptions& options);

}  // namespace gradmill::table
