// Formatting the predictions for a table.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <string>
#include <vector>

#include "client/report/prediction_table.h"
#include "client/request/request.h"
#include "ml/metrics/metric.h"
#include "protocol/prediction.h"

namespace gradmill::client {

enum class PredictionFormat { kText, kJson, kCsv, kParquet };

/// Returns the format that the --output `path` implies, or else `format`. The path "-" is CSV.
[[nodiscard]] PredictionFormat prediction_format(const std::string& path, Format format);

/// Writes predictions. Not thread-safe.
///
/// Text and JSON are streamed, with an error message in place of a missing prediction. Text has a
/// header line: the passed-through columns, and then `class label probability` for a classifier,
/// `label_1 probability_1 ...` for a multi-label classifier, or `value` (`value_1 ...`) with any
/// `lower upper` for regression. CSV and Parquet wait for end(), because errors add a column.
class PredictionOutput {
 public:
  /// `to` and `model` must outlive this object.
  PredictionOutput(std::ostream& to,
                   const ServedModel& model,
                   PredictionFormat format,
                   PredictionContext context = {});
  /// Adds the predictions for the next `rows` rows and flushes the stream.
  void write(const PredictionsView& predictions, std::uint32_t rows);
  /// Finishes the prediction output. JSON output includes `metrics`, if any; the other formats
  /// ignore them.
  void end(const Metrics& metrics);

  /// Returns how many of the rows written so far could not be predicted.
  [[nodiscard]] std::uint64_t errors() const { return errors_; }
  /// Returns a one-line summary of the rows that could not be predicted, or "" if there are none.
  [[nodiscard]] std::string errors_notice() const;

 private:
  [[nodiscard]] bool is_multi_label() const { return model_.labels.empty() && !labels_.empty(); }
  void write_text_header();
  void write_text_row(const PredictionsView& predictions, std::size_t row);
  void write_json_row(const PredictionsView& predictions, std::size_t row);

  std::ostream& to_;
  const ServedModel& model_;
  PredictionFormat format_;
  PredictionContext context_;
  std::vector<std::string> labels_;  // Class labels, escaped for text or JSON.
  Predictions pending_;              // All rows of a CSV or Parquet table.
  std::uint64_t rows_ = 0;
  std::uint64_t errors_ = 0;
  std::string first_error_;
};

}  // namespace gradmill::client
