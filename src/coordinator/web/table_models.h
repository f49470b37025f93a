// Registered models for callers who have cells, and no encoder to make features of them.
#pragma once

#include <functional>
#include <memory>
#include <mutex>

#include "base/costly_cache.h"
#include "base/fair_line.h"
#include "coordinator/service/coordinator.h"
#include "coordinator/service/prediction/remote_predictor.h"
#include "engine/signature.h"
#include "exchange/onnx_file.h"
#include "http/connection.h"

namespace gradmill::coordinator::web {

/// A version, with all that answers about it need. Immutable.
struct TableModel {
  std::shared_ptr<const ServedModel> served;
  engine::Signature signature;
  std::vector<exchange::GraphInput> inputs;  ///< As the model's ONNX file has them.
  std::string name_in_json;
  std::vector<std::string> labels_in_json;
  std::uint64_t answer_bytes = 0;        ///< At most, for a row in JSON.
  std::uint64_t table_answer_bytes = 0;  ///< For a row of a table, which shows one class alone.
};

/// Without signature and inputs: enough to write what it has said.
[[nodiscard]] TableModel spelled(std::shared_ptr<const ServedModel> served);

/// Throws http::HttpError(413) if the answer to so many rows may have more than kAnswerBytesMax.
void check_answer_size(std::uint64_t row_bytes, std::size_t rows);

/// Thread-safe. Throws as RemotePredictor::predict().
class TableModels {
 public:
  /// The features of `count` rows from `first` on.
  using Encode = std::function<std::vector<float>(std::size_t first, std::size_t count)>;
  struct Asker {
    std::string caller;
    http::Exchange& exchange;
    std::size_t body_bytes = 0;
    std::uint64_t answer_bytes = 0;  ///< For a row, as TableModel has them for the format.
  };

  /// Both must outlive it.
  TableModels(Coordinator& coordinator, RemotePredictor& predictor)
      : coordinator_(coordinator), predictor_(predictor) {}

  /// Reads the model's file the first time.
  [[nodiscard]] std::shared_ptr<const TableModel> find(const std::string& reference,
                                                       const std::string& caller);
  /// What whoever asked for the model by this reference is to be told with its answers.
  [[nodiscard]] std::vector<std::string> notes_on(const std::string& reference,
                                                  const TableModel& model) const;
  /// In as many calls as it takes. That may be minutes, in which the request keeps room for its
  /// body and its cells alone: what parsing took must be gone. Then it takes room for the answer.
  /// Throws http::HttpError(413) if that would be too large.
  [[nodiscard]] Predictions predict(const TableModel& model,
                                    std::size_t rows,
                                    const Encode& encode,
                                    const Asker& asker);
  [[nodiscard]] Predictions predict(const TableModel& model,
                                    const table::CellRows& rows,
                                    const Asker& asker);

 private:
  [[nodiscard]] std::shared_ptr<const TableModel> known(const ServedModel* served);

  Coordinator& coordinator_;
  RemotePredictor& predictor_;
  FairLine reading_;  // By caller. A crowd that asks for a new version reads its file once.
  std::mutex mutex_;
  CostlyCache<const ServedModel*, TableModel> known_{256};  // guarded by mutex_
};

/// Most bytes of an answer with predictions.
inline constexpr std::uint64_t kAnswerBytesMax = 64 << 20;

}  // namespace gradmill::coordinator::web
