// Predictions as users see them.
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

/// Writes predictions as they come: a line a row, one JSON object, or CSV. A row without a
/// prediction has an error in its place.
class PredictionOutput {
 public:
  /// Begins; `to` and `model` must outlive it.
  PredictionOutput(std::ostream& to, const ServedModel& model, Format format);
  /// As CSV with names: the label and the probability of each class, or the amounts. A row without
  /// a prediction has gaps.
  PredictionOutput(std::ostream& to, const ServedModel& model, const table::Header& header);
  /// `predictions` are those of the next `rows` rows.
  void write(const PredictionsView& predictions, std::uint32_t rows);
  /// Nothing follows but, in JSON, how good they are, if that is known.
  void end(const Metrics& metrics);

  /// Rows so far that have no prediction.
  [[nodiscard]] std::uint64_t errors() const { return errors_; }
  /// A line for people about them; empty if there are none.
  [[nodiscard]] std::string errors_notice() const;

 private:
  void write_row(const RowPrediction& prediction);
  void write_csv_row(const std::optional<RowPrediction>& prediction);

  std::ostream& to_;
  const ServedModel& model_;
  const std::optional<Format> format_;  // none: CSV
  std::vector<std::string> labels_;     // as the format spells them
  std::uint64_t rows_ = 0;
  std::uint64_t errors_ = 0;
  std::uint64_t incomplete_ = 0;   // of those
  std::uint64_t first_error_ = 0;  // its row, from 1
};

}  // namespace gradmill::client
