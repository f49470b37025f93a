#include "coordinator/serving/remote_predictor.h"

#include <algorithm>
#include <atomic>

#include <fmt/core.h>
#include <wire/coordinator_types.h>

#include "model/input_monitor.h"
#include "model/tabular_model.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {
namespace {

bool is_version_deleted(ModelSource& models, const ServedModel& version) try {
  // Another model may have taken over the name.
  return models.resolve(version_reference(version.model, version.version))->file != version.file;
} catch (const Error& error) {
  return error.code() == ErrorCode::kNotFound;
}

}  // namespace

/// A model version whose arithmetic runs on the nodes, for the duration of one client request.
class RemotePredictor::RemoteModel final : public model::TabularModel {
 public:
  RemoteModel(RemotePredictor& predictor,
              const std::shared_ptr<const ServedModel>& version,
              const PredictionCaller& caller)
      : predictor_(predictor), version_(version), caller_(caller) {}

  // Lazy, because encoded rows do not need it.
  [[nodiscard]] const model::Signature& signature() const override {
    const std::lock_guard lock(mutex_);
    if (signature_ == nullptr) {
      signature_ = predictor_.signature(*version_);
    }
    return *signature_;
  }
  [[nodiscard]] PredictionLayout layout() const override { return version_->layout; }
  [[nodiscard]] std::uint64_t bytes() const override { return metadata_bytes(*version_); }
  [[nodiscard]] std::int64_t queue_ns() const { return queue_ns_; }

 private:
  [[nodiscard]] std::size_t chunk_rows(const model::Batch& batch) const override {
    return std::holds_alternative<RawRows>(batch) ? rows_at_once(*version_)
                                                  : rows_of_part(*version_);
  }

  [[nodiscard]] Predictions predict_features(const RawRows& rows) const override {
    const auto request = std::make_shared<QueuedRequest>();
    request->model = version_;
    request->rows = rows;
    request->caller = caller_;
    request->started_at = started_at_;
    request->queued_at = TimePoint::clock::now();
    predictor_.run(request);
    queue_ns_ += std::chrono::nanoseconds(request->sent_at - request->queued_at).count();
    Predictions own =
        copy_of(request->predictions->view(layout()).part(request->first_row, rows.rows));
    own.compute_ns = request->predictions->compute_ns;
    return own;
  }

  RemotePredictor& predictor_;
  const std::shared_ptr<const ServedModel>& version_;
  const PredictionCaller& caller_;
  const TimePoint started_at_ = TimePoint::clock::now();
  mutable std::atomic<std::int64_t> queue_ns_ = 0;
  mutable std::mutex mutex_;
  mutable std::shared_ptr<const model::Signature> signature_;  // Guarded by mutex_.
};

std::uint64_t metadata_bytes(const ServedModel& version) {
  constexpr std::uint64_t kFixedBytes = 16U << 10U;
  constexpr std::uint64_t kBytesPerFeature = 256;
  std::uint64_t bytes = kFixedBytes + kBytesPerFeature * version.features;
  for (const std::string& label : version.labels) {
    bytes += sizeof(std::string) + label.size();
  }
  return bytes;
}

std::shared_ptr<const model::Signature> RemotePredictor::signature(const ServedModel& version) {
  if (auto cached = signatures_.find(version.file.digest)) {
    return cached;
  }
  const std::lock_guard lock(loading_);
  if (auto cached = signatures_.find(version.file.digest)) {
    return cached;
  }
  const auto loaded = std::make_shared<model::Signature>();
  std::uint64_t bytes = metadata_bytes(version);
  if (version.has_encoder || !version.backbone) {
    const std::string name = version_reference(version.model, version.version);
    const formats::ModelFile file = formats::decode_model(models_.file(version.file).bytes, name);
    *loaded = model::Signature::of(file, name);
    bytes += file.metadata_value("encoder").size();
  } else {  // It has no feature columns.
    loaded->labels = version.labels;
    loaded->backbone = version.backbone;
    loaded->decision.positive_class = version.positive_class;
  }
  signatures_.put(version.file.digest, loaded, bytes, version.registration);
  return loaded;
}

evaluation::PredictionIntervals RemotePredictor::intervals(const ServedModel& version,
                                                           double coverage) {
  if (const auto cached = calibrations_.find(version.file.digest)) {
    return {*cached, coverage};
  }
  const std::lock_guard lock(loading_);
  const formats::ModelFile file = formats::decode_model(
      models_.file(version.file).bytes, version_reference(version.model, version.version));
  const std::string quantiles = file.metadata_value(evaluation::kResidualQuantilesKey);
  const auto reduced = std::make_shared<formats::ModelFile>();
  reduced->problem = file.problem;
  reduced->metadata[evaluation::kResidualQuantilesKey] = quantiles;
  calibrations_.put(version.file.digest,
                    reduced,
                    metadata_bytes(version) + quantiles.size(),
                    version.registration);
  return {*reduced, coverage};
}

ModelPredictions RemotePredictor::predict(const std::string& reference,
                                          const RawRows& rows,
                                          const PredictionCaller& caller,
                                          const InputCounts& inputs) {
  const std::shared_ptr<const ServedModel> version = served(reference);
  check_call(rows, version->layout);
  if ((rows.elements == ElementType::kItem) != version->backbone.has_value()) {
    throw invalid_input(fmt::format("model {} expects {}",
                                    version_reference(version->model, version->version),
                                    version->backbone ? "images or texts" : "numeric features"));
  }
  return predict_counted(version, rows, caller, inputs);
}

ModelPredictions RemotePredictor::predict(const std::shared_ptr<const ServedModel>& version,
                                          const model::Batch& batch,
                                          const PredictionCaller& caller) {
  const bool is_encoded = std::holds_alternative<RawRows>(batch);
  return predict_counted(
      version,
      batch,
      caller,
      is_encoded ? InputCounts() : model::count_inputs(*signature(*version), batch));
}

std::shared_ptr<model::InputMonitor> RemotePredictor::monitor(const ServedModel& version) try {
  if (auto known = recorders_->monitor(version.model, version.version)) {
    return known;
  }
  // signature() omits the training profile of an image model, to avoid reading its file.
  const std::string name = version_reference(version.model, version.version);
  auto created = recorders_->add_monitor(
      version.model,
      version.version,
      version.backbone ? model::Signature::of(
                             formats::decode_model(models_.file(version.file).bytes, name), name)
                       : *signature(version));
  if (is_version_deleted(models_, version)) {
    recorders_->forget(version.model, version.version);
  }
  return created;
} catch (const Error&) {
  return nullptr;  // Monitoring must not fail a finished prediction.
}

ModelPredictions RemotePredictor::predict_counted(const std::shared_ptr<const ServedModel>& version,
                                                  const model::Batch& batch,
                                                  const PredictionCaller& caller,
                                                  const InputCounts& inputs) {
  const RemoteModel remote(*this, version, caller);
  Predictions predictions = remote.predict(batch, {});
  if (const auto counters =
          recorders_ != nullptr && caller.is_monitored ? monitor(*version) : nullptr) {
    counters->add(inputs, predictions.view(version->layout));
  }
  return {.model = version->model,
          .version = version->version,
          .rows = std::move(predictions),
          .queue_ns = remote.queue_ns(),
          .file = version->file.digest};
}

void RemotePredictor::run(const std::shared_ptr<QueuedRequest>& request) {
  const ServedModel& version = *request->model;
  if (listener_ != nullptr) {
    listener_->request_started(version);
  }
  try {
    if (request->rows.features != version.features) {
      throw invalid_input(fmt::format("the rows have {} features; model {} expects {}",
                                      request->rows.features,
                                      version_reference(version.model, version.version),
                                      version.features));
    }
    is_active_.store(true, std::memory_order_relaxed);
    batcher_.run(request);
  } catch (const Error& error) {
    if (listener_ != nullptr) {
      listener_->request_failed(version, error.code());
    }
    throw;
  }
  record(*request);
}

void RemotePredictor::record(const QueuedRequest& request) const {
  const TimePoint now = TimePoint::clock::now();
  const std::chrono::nanoseconds reported(request.predictions->compute_ns);
  const QueryTiming timing = {.queue = request.sent_at - request.queued_at,
                              .compute = std::clamp<Duration>(reported, {}, now - request.sent_at),
                              .total = now - request.queued_at,
                              .rows = request.rows.rows};
  const ServedModel& version = *request.model;
  // The version may have been deleted, with its statistics, while the request was in flight.
  if (recorders_ != nullptr &&
      recorders_->add_request(version.model, version.version, timing, now) &&
      is_version_deleted(models_, version)) {
    recorders_->forget(version.model, version.version);
  }
  if (listener_ != nullptr) {
    listener_->request_succeeded(version, timing);
  }
}

void RemotePredictor::set_listener(PredictionListener& listener) {
  listener_ = &listener;
  batcher_.set_listener(listener);
}

void RemotePredictor::add_last_predictions(std::vector<wire::NodeStatus>& nodes) {
  const std::map<std::string, TimePoint> times = batcher_.last_served();
  const TimePoint now = TimePoint::clock::now();
  for (wire::NodeStatus& node : nodes) {
    if (const auto time = times.find(node.node); time != times.end()) {
      const double ago = to_seconds(now - time->second);
      node.__set_last_query_seconds_ago(
          node.__isset.last_query_seconds_ago ? std::min(node.last_query_seconds_ago, ago) : ago);
    }
  }
}

}  // namespace gradmill::coordinator
