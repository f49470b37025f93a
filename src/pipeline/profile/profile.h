// Merges the profiles of a table's partitions into what planning needs to know of the table.
#pragma once

#include "pipeline/profile/partition_profile.h"

namespace gradmill::pipeline {

/// The merged profiles of a table's partitions. Not thread-safe.
///
/// The sample of a small table is all its rows. That of a large table has random rows, and a few
/// *witnesses* of what those may miss: each class, the extreme targets and weights, and each kind
/// and notation of cell in each column. Schema inference therefore sees a rare class or a late typo
/// at every size.
class TableProfile {
 public:
  /// `profiles` must be in partition order and outlive this object. Throws Error(kInvalidInput) if
  /// their columns differ.
  TableProfile(std::span<const std::string_view> profiles, const table::SchemaOptions& columns);

  [[nodiscard]] const TableTotals& totals() const { return totals_; }
  /// Its columns name their rows as in the table. Planning converts its cells.
  [[nodiscard]] table::Table& sample() { return sample_; }
  [[nodiscard]] const table::Table& sample() const { return sample_; }
  [[nodiscard]] const table::RowOrigins& origins() const { return *origins_; }  ///< Of the sample.
  /// Returns the index in the table of each row of the sample.
  [[nodiscard]] const std::vector<std::uint64_t>& positions() const { return positions_; }
  /// Returns the index in the table of each partition's first row.
  [[nodiscard]] const std::vector<std::uint64_t>& first_rows() const { return first_rows_; }

  [[nodiscard]] bool is_complete() const { return sample_.rows() == totals_.rows; }
  [[nodiscard]] bool has_all_labelled_rows() const { return sampled_labels_ == totals_.labelled; }
  /// Extrapolates a number of labelled rows from the sample to the table.
  [[nodiscard]] std::uint64_t extrapolate(std::uint64_t rows) const;
  /// Adds to a message that counts rows of the sample that they are only a sample, if they are.
  [[nodiscard]] Diagnostic qualify(Diagnostic diagnostic) const;

  /// Returns the options with which to profile the table again, or `used` if that is unnecessary.
  /// It is necessary if most rows lack a label, or if values are unique within a partition but
  /// repeat in the sample, like the IDs of panel data that is sorted by time.
  [[nodiscard]] ProfileOptions revise(ProfileOptions used,
                                      const table::SchemaOptions& columns) const;

  /// Returns the most frequent values of a column, as written. They are not counted in partitions
  /// where they are measurements or unique. Requires an incomplete sample.
  [[nodiscard]] std::vector<table::ValueFrequency> frequencies(std::size_t column) const;

  /// Replaces a column's estimated number of distinct values, if its frequencies() had all
  /// `values`.
  void set_counted_values(table::ColumnSummary& column, std::uint64_t values) const;

  /// Applies table::infer_schema() to the sample. The types, counts and warnings of the result are
  /// those of the table, but distinct values may be estimates.
  [[nodiscard]] table::Schema infer_schema(table::SchemaOptions options);

 private:
  /// Returns whether the whole table has few strings among the numbers of a sampled column.
  [[nodiscard]] bool has_mostly_numbers(const table::Column& parsed) const;
  /// Infers the schema of the sample, whose columns were `parsed`. Adds to `options` the columns
  /// whose strings only seem too many for numbers.
  [[nodiscard]] table::Schema infer_sample_schema(const std::vector<table::Column>& parsed,
                                                  table::SchemaOptions& options);
  [[nodiscard]] std::optional<table::ColumnType> corrected_type(const table::ColumnSummary& column,
                                                                const table::Column& parsed,
                                                                std::size_t position) const;
  void find_totals_row(table::Schema& schema) const;
  void count_classes(table::Schema& schema) const;
  void count_column(std::size_t position, table::Schema& schema) const;

  TableTotals totals_;
  table::Table sample_;
  std::shared_ptr<table::RowOrigins> origins_ = std::make_shared<table::RowOrigins>();
  std::vector<std::uint64_t> positions_;
  std::vector<std::uint64_t> first_rows_;
  std::uint64_t sampled_labels_ = 0;
  std::map<std::string, std::vector<std::string_view>> counts_;  // Of each partition, by column.
};

}  // namespace gradmill::pipeline
