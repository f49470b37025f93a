// Formatting predictions as text, JSON or CSV.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

#include "client/request/request.h"
#include "protocol/metric.h"
#include "protocol/prediction.h"
#include "table/encoder.h"

namespace gradmill::client {

/// Streams predictions as text, JSON or CSV. Not thread-safe.
///
/// Text has a header line followed by one line per row. The header is `class label probability` for
/// a classifier, `label_1 probability_1 ...` for a multi-label classifier, and `value` (or
/// `value_1 value_2 ...`) for regression. In text and JSON, a row that could not be predicted is
/// replaced by an error message.
class PredictionOutput {
 public:
  /// Starts writing predictions as text or JSON. `to` and `model` must outlive this object.
  /// `header` supplies the classes of a multi-label model.
  PredictionOutput(std::ostream& to,
                   const ServedModel& model,
                   Format format,
                   const table::Header& header = {});
  /// Starts writing predictions as CSV, beginning with the header. The columns are the predicted
  /// label and each class probability, each label of a multi-label model and the probability of its
  /// positive class, or the regression targets. A row without a prediction has missing values.
  PredictionOutput(std::ostream& to, const ServedModel& model, const table::Header& header);
  /// Writes the predictions for the next `rows` rows and flushes the stream.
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
  void write_row(const RowPrediction& prediction);
  void write_csv_row(const std::optional<RowPrediction>& prediction);

  std::ostream& to_;
  const ServedModel& model_;
  const std::optional<Format> format_;  // Unset for CSV.
  std::vector<std::string> labels_;     // Class labels, escaped for the output format.
  std::uint64_t rows_ = 0;
  std::uint64_t errors_ = 0;
  std::uint64_t incomplete_ = 0;   // The errors caused by missing or invalid numbers.
  std::uint64_t first_error_ = 0;  // The 1-based row number of the first error.
};

}  // namespace gradmill::client
