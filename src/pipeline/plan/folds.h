// Validation splits that respect groups and time.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "table/profile/schema.h"
#include "table/table.h"

namespace gradmill::pipeline {

/// Training in rounds holds out one of this many parts of a table.
inline constexpr std::uint32_t kHoldOutParts = 5;

/// Returns "group COLUMN", "time COLUMN", or an empty string for a random split.
[[nodiscard]] std::string split_name(const table::Schema& schema);

/// Returns a cell of a numeric column, or of a date column in seconds; nullopt if it is invalid.
[[nodiscard]] std::optional<double> time_of_cell(const table::Column& column,
                                                 const table::ColumnSummary& summary,
                                                 table::Cell cell);

/// Returns the times of `rows`, which are numbers if `date_format` is empty. Throws
/// Error(kInvalidInput) if one is missing or invalid.
[[nodiscard]] std::vector<double> read_row_times(const table::Column& column,
                                                 const std::string& date_format,
                                                 std::span<const std::uint32_t> rows);

/// Short periods that are dealt to the blocks in turn, so that every member sees recent rows, but
/// gains nothing by memorising a day.
struct TimePeriods {
  std::vector<double> starts;
  double latest = 0;  ///< The start of the latest fifth of the rows.

  /// Requires at least two distinct `times`.
  [[nodiscard]] static TimePeriods of(std::vector<double> times);
  /// Returns a row's entry in ml::Shard::blocks. With few distinct times, a member would miss a
  /// long period, so the row keeps its `untimed` block, modulo the number of blocks.
  [[nodiscard]] std::uint8_t block(double time, std::uint32_t folds, std::size_t untimed) const;
};

/// Returns a block for each group with these `sizes`. The largest remaining group joins the
/// smallest fold (Graham's LPT rule).
[[nodiscard]] std::vector<std::uint8_t> balanced_blocks(std::span<const std::size_t> sizes,
                                                        std::uint32_t folds);

/// Rows that must share a fold, numbered in order of first appearance. Empty if there are none.
struct RowGroups {
  std::vector<std::uint32_t> of_row{};
  std::vector<std::size_t> sizes{};

  /// Groups the rows that have equal keys.
  [[nodiscard]] static RowGroups of_keys(std::span<const std::uint64_t> keys);
  /// Groups `rows` by the schema's group column, if it has one. Missing values form one group.
  /// Throws Error(kInvalidInput) if there is only one group.
  [[nodiscard]] static RowGroups of_column(const table::Table& table,
                                           const table::Schema& schema,
                                           std::span<const std::uint32_t> rows);

  /// Returns `wanted`, or the number of groups if that is smaller.
  [[nodiscard]] std::uint32_t fold_count(std::uint32_t wanted) const;
};

/// Returns the periods of `rows` by the schema's time column. Throws Error(kInvalidInput) if a time
/// is missing or all are equal.
[[nodiscard]] TimePeriods time_periods(const table::Table& table,
                                       const table::Schema& schema,
                                       std::span<const std::uint32_t> rows);

/// Returns ml::Shard::blocks for `rows`, or nothing for a stratified split.
/// `rows` must be in canonical order, and `folds` from 2 to RowGroups::fold_count().
///
/// Each of the `groups` gets one block. With a time column, the latest fifth is marked, and the
/// blocks are interleaved periods if there are enough distinct times. Throws like time_periods().
[[nodiscard]] std::vector<std::uint8_t> assign_blocks(const table::Table& table,
                                                      const table::Schema& schema,
                                                      std::span<const std::uint32_t> rows,
                                                      const RowGroups& groups,
                                                      std::uint32_t folds);

/// Deals `rows` rows to up to `shards` shards, and returns the indices in each.
[[nodiscard]] std::vector<std::vector<std::uint32_t>> assign_shards(std::size_t rows,
                                                                    std::size_t shards);

/// Removes a validation set from `rows` and returns it: the latest fifth, whole groups, or the
/// result of hold_out(). Throws like assign_blocks().
[[nodiscard]] std::vector<std::uint32_t> hold_out_fold(const table::Table& table,
                                                       const table::Schema& schema,
                                                       std::vector<std::uint32_t>& rows,
                                                       const RowGroups& groups);

/// Returns whether a column's name suggests that it identifies subjects, like user_id or patient.
[[nodiscard]] bool is_subject_name(const std::string& name);

/// Returns the warning that suggests --time with `column`.
[[nodiscard]] Diagnostic time_split_suggestion(const std::string& column);

/// Returns warnings that suggest --group or --time with a column, which may be an ignored one.
/// Examines some rows of `table`, which may be a sample and must be in file order.
/// Empty if either option is set.
[[nodiscard]] Diagnostics split_suggestions(const table::Table& table, const table::Schema& schema);

}  // namespace gradmill::pipeline
