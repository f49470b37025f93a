// Summarises a partition, and merges the summaries into what planning needs to know of a table.
#pragma once

#include <cmath>

#include "pipeline/split/partition.h"
#include "table/profile/schema.h"

namespace gradmill::pipeline {

/// Returns a random number that depends only on the file index and line of a row.
[[nodiscard]] std::uint64_t position_hash(RowOrigins::Origin origin);

/// Exact statistics of a column's cells as they were parsed.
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
  std::uint64_t labelled = 0;  ///< The rows with a value in the first label column.
  std::map<std::string, ColumnTotals> columns;
  std::map<std::uint64_t, std::uint64_t> file_hashes;  ///< Sums of row hashes, by file index.
  FileDecimals decimals;
  Diagnostics notes;
};

struct ProfileOptions {
  double sample_rate = 1;
  std::uint64_t files = 1;  ///< Of the job. If there are several, their rows are hashed.
  std::vector<std::string>
      counted{};  ///< Columns whose values are counted even if they are unique.
};

auto as_tuple(MaybeConst<ProfileOptions> auto& options) {
  return std::tie(options.sample_rate, options.files, options.counted);
}

/// Returns the serialised profile of a partition.
[[nodiscard]] std::string profile_partition(const PartitionRows& rows,
                                            const table::SchemaOptions& columns,
                                            const ProfileOptions& options);

/// The merged profiles of a table's partitions.
///
/// Its sample has random rows, and a few *witnesses* of what those may miss: each class, the
/// extreme targets and weights, and each kind of cell in each column. Schema inference therefore
/// sees a rare class or a late typo as it would in the whole table.
class TableProfile {
 public:
  /// `profiles` must be in partition order and outlive this object. Throws Error(kInvalidInput) if
  /// their columns differ.
  TableProfile(std::span<const std::string_view> profiles, const table::SchemaOptions& columns);

  [[nodiscard]] const TableTotals& totals() const { return totals_; }
  [[nodiscard]] const table::Table& sample() const { return sample_; }
  [[nodiscard]] const RowOrigins& origins() const { return origins_; }  ///< Of the sample.

  /// Returns the columns that need ProfileOptions::counted: their values are unique within a
  /// partition but repeat in the sample, like the IDs of panel data that is sorted by time.
  [[nodiscard]] std::vector<std::string> columns_to_count() const;

  /// Returns the most frequent values of a column, as written. They are not counted in partitions
  /// where they are measurements or unique. Not thread-safe.
  [[nodiscard]] std::vector<table::ValueFrequency> frequencies(std::size_t column);

  /// Like table::infer_schema() for `rows`, a copy of the sample, but corrects the decisions that
  /// depend on the number of rows.
  [[nodiscard]] table::Schema infer_schema(table::Table& rows, table::SchemaOptions options);

  /// Replaces the counts and ranges in the sample's schema with those of the table.
  void complete_schema(table::Schema& schema) const;

 private:
  [[nodiscard]] std::optional<table::ColumnType> corrected_type(const table::ColumnSummary& column,
                                                                std::size_t position);

  TableTotals totals_;
  table::Table sample_;
  RowOrigins origins_;
  std::map<std::string, std::vector<std::string_view>> counts_;  // Of each partition, by column.
  std::map<std::size_t, std::uint64_t> distinct_;  // What frequencies() has found, by column.
};

}  // namespace gradmill::pipeline
