// What the prediction routes need to decode a model's inputs, run it and encode its predictions.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "model/evaluation/prediction_intervals.h"
#include "model/model.h"
#include "model/onnx/onnx_file.h"
#include "pipeline/predict/output_columns.h"
#include "serving/rest/inference/item_rows.h"
#include "serving/rest/route.h"

namespace gradmill::rest {

/// The maximum size of a response with predictions.
inline constexpr std::uint64_t kResponseBytesMax = 64 << 20;

/// Computes the predictions of one model version, in this process or on nodes. Thread-safe.
class ModelRunner {
 public:
  virtual ~ModelRunner() = default;

  /// Predicts a batch as model::Model::predict() does, and counts it in the server's statistics.
  /// Also throws Error(kUnavailable) if a retry may succeed.
  [[nodiscard]] virtual Predictions predict(const Call& call, const model::Batch& batch) = 0;
  /// Returns the version's prediction intervals, and throws like their constructor.
  [[nodiscard]] virtual evaluation::PredictionIntervals intervals(double coverage) = 0;
};

/// A model version with its names already escaped for responses. Immutable.
struct TableModel {
  std::shared_ptr<const ServedModel> served;
  std::shared_ptr<const model::Signature> signature;
  std::shared_ptr<ModelRunner> runner;
  std::vector<exchange::GraphInput> inputs;  ///< The encoder's inputs, as in an ONNX export.
  ItemColumns item_columns;
  pipeline::OutputNames outputs;
  std::uint64_t json_row_bytes = 0;  ///< An upper bound for one prediction in JSON.
  std::uint64_t csv_row_bytes = 0;   ///< The same for CSV, which has only the top class.
  std::optional<evaluation::PredictionIntervals> intervals;  ///< Set only for one request.
};

/// Returns what is needed to write predictions: everything except the description of the inputs.
[[nodiscard]] TableModel describe_outputs(std::shared_ptr<const ServedModel> served,
                                          const table::Header& header);

/// Returns the complete description of a version that `runner` computes.
[[nodiscard]] TableModel describe_model(const std::shared_ptr<const ServedModel>& served,
                                        const std::shared_ptr<const model::Signature>& signature,
                                        std::shared_ptr<ModelRunner> runner);

/// Describes the input and output columns, without any row of the training data.
[[nodiscard]] wire::ModelColumns columns_of(const TableModel& model);

/// Returns a model whose responses include `intervals`.
[[nodiscard]] TableModel with_intervals(TableModel model,
                                        evaluation::PredictionIntervals intervals);

/// Throws http::HttpError(413) if `rows` predictions could exceed kResponseBytesMax.
void check_response_size(std::uint64_t row_bytes, std::size_t rows);

/// Formats a number, or a date given in seconds, as a cell that `input` accepts.
[[nodiscard]] std::string input_text(const table::NumericInput& input, double value);

}  // namespace gradmill::rest
