// The metadata that the HTTP codecs need to decode a model's inputs and encode its predictions.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/diagnostic.h"
#include "base/lru_cache.h"
#include "coordinator/api/item_rows.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/serving/remote_predictor.h"
#include "engine/predict/output_columns.h"
#include "model/exchange/onnx_file.h"

namespace gradmill::coordinator::web {

/// The maximum size of a response with predictions.
inline constexpr std::uint64_t kResponseBytesMax = 64 << 20;

/// A model version with its names already escaped for responses. Immutable.
struct TableModel {
  std::shared_ptr<const ServedModel> served;
  std::shared_ptr<const model::Signature> signature;
  std::vector<exchange::GraphInput> inputs;  ///< The encoder's inputs, as in an ONNX export.
  ItemColumns item_columns;
  engine::OutputNames outputs;
  std::uint64_t json_row_bytes = 0;  ///< An upper bound for one prediction in JSON.
  std::uint64_t csv_row_bytes = 0;   ///< The same for CSV, which has only the top class.
  std::optional<evaluation::PredictionIntervals> intervals;  ///< Set only for one request.
};

/// Returns what is needed to write predictions: everything except the description of the inputs.
[[nodiscard]] TableModel describe_outputs(std::shared_ptr<const ServedModel> served,
                                          const table::Header& header);

/// Returns a model whose responses include `intervals`.
[[nodiscard]] TableModel with_intervals(TableModel model,
                                        evaluation::PredictionIntervals intervals);

/// Throws http::HttpError(413) if `rows` predictions could exceed kResponseBytesMax.
void check_response_size(std::uint64_t row_bytes, std::size_t rows);

/// A cache of TableModels. Thread-safe.
class TableModels {
 public:
  /// Both arguments must outlive this object.
  TableModels(Coordinator& coordinator, RemotePredictor& predictor)
      : coordinator_(coordinator), predictor_(predictor) {}

  /// Resolves a model reference. Throws as ModelSource::resolve() does.
  [[nodiscard]] std::shared_ptr<const TableModel> find(const std::string& reference);
  /// Returns a warning if `reference` fell back to the newest version for lack of a champion.
  [[nodiscard]] Diagnostics warnings_on(const std::string& reference,
                                        const TableModel& model) const;

 private:
  Coordinator& coordinator_;
  RemotePredictor& predictor_;
  // A value keeps its key's object alive, so the address cannot be reused.
  LruCache<const ServedModel*, TableModel> cache_{std::uint64_t{64} << 20U};
};

}  // namespace gradmill::coordinator::web
