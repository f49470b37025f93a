// The profile stage: summarises one partition of a table.
#pragma once

#include <cmath>

#include "pipeline/split/partition.h"
#include "table/profile/schema.h"

namespace gradmill::pipeline {

/// Exact statistics of a column's cells as they were parsed. For a label or a weight, the range and
/// the sum include quantities with a unit.
struct ColumnTotals {
  std::uint64_t missing = 0;
  std::uint64_t numbers = 0;
  std::uint64_t integers = 0;
  double minimum = HUGE_VAL;
  double maximum = -HUGE_VAL;
  double sum = 0;
  std::uint64_t uncounted = 0;  ///< The partitions that omit its value counts as almost unique.
};

/// What is counted over all rows.
struct TableTotals {
  std::uint64_t rows = 0;
  std::uint64_t labelled = 0;  ///< The rows with a value in the first label column, and a weight.
  std::map<std::string, ColumnTotals> columns;         ///< Empty if the sample has all rows.
  std::map<std::uint64_t, std::uint64_t> file_hashes;  ///< Sums of row hashes, by file index.
  Diagnostics notes;
  std::map<std::string, std::uint64_t> skipped_rows;  ///< See table::Table.

  void add(const TableTotals& part);
};

auto as_tuple(MaybeConst<TableTotals> auto& totals) {
  return std::tie(totals.rows,
                  totals.labelled,
                  totals.columns,
                  totals.file_hashes,
                  totals.notes,
                  totals.skipped_rows);
}

struct ProfileOptions {
  double sample_rate = 1;
  double labelled_rate = 1;  ///< The rate for rows with a label; at least `sample_rate`.
  std::uint64_t files = 1;  ///< Of the job. The rows of several, or of a sampled table, are hashed.
  std::vector<std::string> counted{};  ///< Columns whose values are counted even if unique.
  /// Of the columns in which the sample has shown separators of thousands, by name.
  std::map<std::string, table::Separators> separators{};

  friend bool operator==(const ProfileOptions&, const ProfileOptions&) = default;
};

auto as_tuple(MaybeConst<ProfileOptions> auto& options) {
  return std::tie(options.sample_rate,
                  options.labelled_rate,
                  options.files,
                  options.counted,
                  options.separators);
}

/// Returns the share of a table's rows that planning sees. With the default `partition_bytes`, that
/// is up to 131,072 rows, 8 million cells and 128 MiB.
[[nodiscard]] double sample_rate_of(const PartitionedTable& table, std::uint64_t partition_bytes);

/// Returns the serialised profile of a partition. A row is drawn by its position in the table, so
/// the sample does not depend on the file format. `first_row` is Partition::first_row.
[[nodiscard]] std::string profile_partition(PartitionRows rows,
                                            std::uint64_t first_row,
                                            const table::SchemaOptions& columns,
                                            const ProfileOptions& options);

/// Returns TableTotals::labelled of `rows`.
[[nodiscard]] std::uint64_t count_labelled(const table::Table& rows,
                                           const table::SchemaOptions& options);

}  // namespace gradmill::pipeline
