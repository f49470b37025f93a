// An order of a table's rows that only their contents decide.
#pragma once

#include <cstdint>
#include <vector>

#include "table/schema.h"
#include "table/table.h"

namespace gradmill::table {

/// The rows that have all targets and count at all, by these and then by what else stands in them:
/// so the same rows make the same model, in one file or in many, sorted or shuffled. Every n-th of
/// them is a sample in which each class has its share.
[[nodiscard]] std::vector<std::uint32_t> rows_in_order(const Table& table, const Schema& schema);

/// Of each row of the table, 64 bits that stand for what it has in the columns of these names.
[[nodiscard]] std::vector<std::uint64_t> row_keys(const Table& table,
                                                  const std::vector<std::string>& names);

}  // namespace gradmill::table
