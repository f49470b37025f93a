// Writing predictions as a CSV or Parquet table.
#pragma once

#include <iosfwd>
#include <optional>

#include "client/report/row_details.h"
#include "model/evaluation/prediction_intervals.h"
#include "protocol/prediction.h"
#include "table/encode/encoder.h"

namespace gradmill::client {

/// What the output shows besides the model's raw predictions.
struct PredictionContext {
  table::Header header{};  ///< Names the targets, and the classes of a multi-label model.
  RowDetails details{};
  std::optional<evaluation::PredictionIntervals> intervals{};
};

/// Writes the predictions for all rows as CSV.
///
/// The passed-through columns come first. A classifier then has its label and class probabilities,
/// a multi-label model each label and the probability of its positive class, and a regressor each
/// target and its interval. A last column, `error`, exists only if a row has no prediction. Names
/// that would occur twice get a trailing underscore, except those of the targets.
void write_prediction_csv(std::ostream& to,
                          const ServedModel& model,
                          const PredictionContext& context,
                          const PredictionsView& predictions);

/// Likewise as Parquet. Throws Error(kInvalidInput) if Parquet support is not installed.
void write_prediction_parquet(std::ostream& to,
                              const ServedModel& model,
                              const PredictionContext& context,
                              const PredictionsView& predictions);

}  // namespace gradmill::client
