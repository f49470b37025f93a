// A canonical row order that depends only on the contents of the rows.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "table/profile/schema.h"
#include "table/table.h"

namespace gradmill::table {

/// Returns the indices of the usable rows, sorted by label and then by a hash of their contents.
/// Omits rows with a missing label or zero weight, and a totals row.
///
/// This order makes training independent of how the input was sorted or split into files. Taking
/// every n-th row yields a stratified sample.
[[nodiscard]] std::vector<std::uint32_t> canonical_row_order(const Table& table,
                                                             const Schema& schema);

/// Returns a 64-bit hash of each row's values in the named columns. Unknown names are ignored.
[[nodiscard]] std::vector<std::uint64_t> row_hashes(const Table& table,
                                                    const std::vector<std::string>& names);

}  // namespace gradmill::table
