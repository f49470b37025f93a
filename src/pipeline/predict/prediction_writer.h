// Writes predictions in every output format, for every interface.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/diagnostic.h"
#include "base/spool.h"
#include "pipeline/predict/output_columns.h"
#include "protocol/row_warnings.h"
#include "table/read/formats/parquet_writer.h"

namespace gradmill::pipeline {

/// Streams predictions, with an error in place of each missing prediction. Not thread-safe.
///
/// Nothing is written before the first row, so a command that fails earlier leaves no output. CSV
/// and Parquet for rows without names wait for finish(), because only errors add the column
/// `error`, unless the options say whether there are any.
class PredictionWriter {
 public:
  using Sink = std::function<void(std::string_view bytes)>;

  /// `names` must outlive this object.
  PredictionWriter(const OutputNames& names, OutputOptions options, Sink sink);

  /// Adds the next rows. If the options have names, `row_names` has a name per row.
  void write(const PredictionsView& predictions, std::span<const std::string> row_names = {});

  /// Ends the output. Only JSON includes `warnings`, and the members of the JSON object `extra`.
  /// Throws Error if the conversion to Parquet fails.
  void finish(std::span<const Diagnostic> warnings = {}, std::string_view extra = "{}");

  [[nodiscard]] std::uint64_t rows() const { return rows_; }
  /// Returns how many of the rows so far have no prediction.
  [[nodiscard]] std::uint64_t errors() const { return errors_; }
  /// Returns `earlier`, followed by the RowWarnings, and last by a warning that counts these rows.
  [[nodiscard]] Diagnostics warnings(Diagnostics earlier = {}) const;

  /// Returns the columns of CSV or Parquet output after finish(). Only Parquet uses their types.
  [[nodiscard]] const std::vector<table::ParquetColumn>& columns() const { return typed_columns_; }

 private:
  struct Row;

  [[nodiscard]] bool is(OutputFormat format) const { return options_.format == format; }
  [[nodiscard]] bool is_aligned() const {
    return is(OutputFormat::kText) && options_.is_for_terminal;
  }
  [[nodiscard]] std::string escaped(const std::string& text) const;
  [[nodiscard]] std::string csv_field(const std::string& text) const;
  void start();
  void start_table();
  void add_rows(const PredictionsView& predictions, std::span<const std::string> row_names);
  void add_json_row(const Row& row);
  void add_npy_row(const Row& row);
  void add_line(const Row& row, std::size_t rank);
  void add_input_fields(const table::Fields& fields);
  void end_line();
  [[nodiscard]] std::string field(const OutputColumn& column,
                                  const Row& row,
                                  std::size_t rank) const;
  void flush();

  const OutputNames& names_;
  const OutputOptions options_;
  const Sink sink_;
  std::string delimiter_ = ",";
  char decimal_ = '.';
  std::vector<OutputColumn> columns_;
  std::vector<table::ParquetColumn> typed_columns_;
  std::vector<std::string> labels_;  // Escaped for the format.
  std::optional<table::ParquetWriter> parquet_;
  Spool deferred_;  // The classes and the values of each batch, in turn.
  std::string buffer_;
  std::vector<std::size_t> widths_;  // Of the aligned columns so far.
  std::uint64_t rows_ = 0;
  std::uint64_t formatted_rows_ = 0;
  std::uint64_t errors_ = 0;
  std::string first_error_;
  RowWarnings row_warnings_;
};

}  // namespace gradmill::pipeline
