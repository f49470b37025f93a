// Validation splits that respect groups, time and repeated rows.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engine/plan/repeated_rows.h"
#include "table/profile/schema.h"
#include "table/table.h"

namespace gradmill::engine {

/// Returns "group COLUMN", "time COLUMN", or an empty string for a random split.
[[nodiscard]] std::string split_name(const table::Schema& schema);

/// Returns a cell of a numeric column, or of a date column in seconds; nullopt if it is invalid.
[[nodiscard]] std::optional<double> time_of_cell(const table::Column& column,
                                                 const table::ColumnSummary& summary,
                                                 table::Cell cell);

/// Returns `wanted`, or the number of groups among `rows` if it is smaller. Rows with a missing
/// group form one group. Throws Error(kInvalidInput) if there is only one group.
[[nodiscard]] std::uint32_t fold_count(const table::Table& table,
                                       const table::Schema& schema,
                                       std::span<const std::uint32_t> rows,
                                       std::uint32_t wanted);

/// Returns ml::Shard::blocks for `rows`, or nothing for a stratified split.
/// `rows` must be in canonical order, and `folds` from 2 to fold_count().
///
/// Equal groups share a block. With a time column, the latest fifth is marked, and the blocks are
/// interleaved periods if there are enough distinct times. Throws Error(kInvalidInput) if a time is
/// missing or all are equal.
[[nodiscard]] std::vector<std::uint8_t> assign_blocks(const table::Table& table,
                                                      const table::Schema& schema,
                                                      std::span<const std::uint32_t> rows,
                                                      std::uint32_t folds,
                                                      RepeatedRows repeats = {});

/// Removes a validation set from `rows` and returns it: the latest fifth, whole groups, or the
/// result of hold_out(). Throws like fold_count() and assign_blocks().
[[nodiscard]] std::vector<std::uint32_t> hold_out_fold(const table::Table& table,
                                                       const table::Schema& schema,
                                                       std::vector<std::uint32_t>& rows,
                                                       RepeatedRows repeats = {});

/// Returns warnings that suggest --group or --time with a column, which may be an ignored one.
/// Examines a sample of `table`, whose rows must be in file order. Empty if either option is set.
[[nodiscard]] Diagnostics split_suggestions(const table::Table& table, const table::Schema& schema);

}  // namespace gradmill::engine
