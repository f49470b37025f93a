// Reading the table rows to predict.
#pragma once

#include <string>
#include <vector>

#include "client/report/row_details.h"
#include "client/request/request.h"
#include "model/signature.h"

namespace gradmill::client {

struct PredictionInput {
  table::Table table{};      ///< Checked by Signature::prepare_table().
  model::Rows incomplete{};  ///< The rows that get an error instead of a prediction.
  RowDetails details{};  ///< The model's identifier columns and those of --keep, in table order.
};

/// Reads the files or directories in `paths`. Throws Error(kInvalidInput) if the table does not fit
/// the model, has no usable row, or lacks a column of --keep.
[[nodiscard]] PredictionInput read_prediction_input(const model::Signature& signature,
                                                    const std::vector<std::string>& paths,
                                                    const RowOptions& options);

/// Likewise for the value of --row.
[[nodiscard]] PredictionInput parse_prediction_row(const model::Signature& signature,
                                                   const std::string& row,
                                                   const RowOptions& options);

/// Throws Error(kInvalidInput) if the options or the `output` format need a table as the input.
void reject_row_options(const RowOptions& options, const std::string& output);

}  // namespace gradmill::client
