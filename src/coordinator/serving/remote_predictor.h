// Online model serving: the entry point for Thrift, REST and the Open Inference Protocol.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/lru_cache.h"
#include "coordinator/serving/batcher.h"
#include "coordinator/statistics/model_recorders.h"
#include "model/evaluation/prediction_intervals.h"
#include "model/model.h"

namespace gradmill::wire {
class NodeStatus;
}

namespace gradmill::coordinator {

/// Predicts with registered models on compute nodes, over dedicated connections. Thread-safe.
class RemotePredictor final : public NodeListener {
 public:
  /// `models` must outlive the predictor. `report_health` feeds the nodes' circuit breakers.
  RemotePredictor(const PredictorOptions& options,
                  NodeLinkFactory make_link,
                  ModelSource& models,
                  NodeHealthReporter report_health = {})
      : models_(models),
        batcher_(options, std::move(make_link), models, std::move(report_health)) {}

  /// Resolves a model reference; see ModelSource::resolve().
  [[nodiscard]] std::shared_ptr<const ServedModel> served(const std::string& reference) const {
    return models_.resolve(reference);
  }
  /// Returns a version's signature. The first call may read the model file.
  [[nodiscard]] std::shared_ptr<const model::Signature> signature(const ServedModel& version);
  /// Returns a version's intervals, and throws like their constructor. The first call may read the
  /// model file.
  [[nodiscard]] evaluation::PredictionIntervals intervals(const ServedModel& version,
                                                          double coverage);

  /// Predicts a batch as model::Model::predict() does. Also throws Error(kNotFound) for an unknown
  /// model or node name, Error(kUnavailable) if the queue is full or no node responds, and
  /// Error(kFailed) if a retry would not help.
  [[nodiscard]] ModelPredictions predict(const std::shared_ptr<const ServedModel>& version,
                                         const model::Batch& batch,
                                         const PredictionCaller& caller = {});
  /// Resolves `reference` and predicts encoded rows, whose predictions must fit in one response.
  /// `inputs` is what the client has counted before encoding.
  [[nodiscard]] ModelPredictions predict(const std::string& reference,
                                         const RawRows& rows,
                                         const PredictionCaller& caller = {},
                                         const InputCounts& inputs = {});

  /// Records statistics in `recorders`, which must outlive this. Call before the first request.
  void record_in(ModelRecorders& recorders) { recorders_ = &recorders; }
  /// Reports requests to `listener`, which must outlive this. Call before the first request.
  void set_listener(PredictionListener& listener);
  /// Updates each node's `last_query_seconds_ago` with its online predictions.
  void add_last_predictions(std::vector<wire::NodeStatus>& nodes);
  /// Returns whether any request has asked for a node since the previous call.
  [[nodiscard]] bool take_activity() { return is_active_.exchange(false); }

  void node_changed(const Node& node) override { batcher_.node_changed(node); }
  /// Makes all current and future requests throw Error(kUnavailable).
  void stop() { batcher_.stop(); }

 private:
  class RemoteModel;

  [[nodiscard]] ModelPredictions predict_counted(const std::shared_ptr<const ServedModel>& version,
                                                 const model::Batch& batch,
                                                 const PredictionCaller& caller,
                                                 const InputCounts& inputs);
  /// Returns a version's monitor, or null if its file is unavailable.
  [[nodiscard]] std::shared_ptr<model::InputMonitor> monitor(const ServedModel& version);
  void run(const std::shared_ptr<QueuedRequest>& request);
  void record(const QueuedRequest& request) const;

  ModelSource& models_;
  Batcher batcher_;
  ModelRecorders* recorders_ = nullptr;
  PredictionListener* listener_ = nullptr;
  std::atomic<bool> is_active_ = false;
  LruCache<Digest, model::Signature> signatures_{std::uint64_t{64} << 20U};
  // Files that are reduced to what intervals need.
  LruCache<Digest, formats::ModelFile> calibrations_{std::uint64_t{16} << 20U};
  std::mutex loading_;  // Lets concurrent requests for a new version read its file only once.
};

/// Estimates the memory of a version's labels and column descriptions, for caches.
[[nodiscard]] std::uint64_t metadata_bytes(const ServedModel& version);

}  // namespace gradmill::coordinator
