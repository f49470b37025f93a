// Chooses the rows of a large table that planning sees.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "table/profile/schema.h"
#include "table/row_origins.h"

namespace gradmill::pipeline {

/// Why a row is in a sample.
enum class Sampled : std::uint8_t { kNo, kDrawn, kWitness };
using Selection = std::vector<Sampled>;

/// Rows of a table, with what is known about each.
struct Sample {
  table::Table rows;
  Selection selection;
  table::RowOrigins origins;
  std::vector<std::uint64_t> positions;  ///< The index of each row in the table.
};

/// Returns the rows that `selection` draws, and their witnesses; see TableProfile. If `positions`
/// is empty, `all` is the whole table.
[[nodiscard]] Sample take_sample(const table::Table& all,
                                 Selection selection,
                                 const table::RowOrigins& origins,
                                 std::span<const std::uint64_t> positions,
                                 const table::SchemaOptions& options);

/// Returns a schema with only the label and weight columns, as far as they exist.
[[nodiscard]] table::Schema special_columns(const table::Table& rows,
                                            const table::SchemaOptions& options);

/// Returns the cells of a label or weight column, with quantities such as "5 kg" as numbers.
[[nodiscard]] table::Cells as_numbers(table::Column column);

[[nodiscard]] bool is_whole_number(double number);

}  // namespace gradmill::pipeline
