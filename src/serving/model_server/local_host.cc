#include "serving/model_server/local_host.h"

#include <atomic>
#include <utility>

#include <fmt/core.h>

#include "model/input_monitor.h"
#include "model/tabular_model.h"
#include "serving/model_server/model_document.h"
#include "serving/rest/inference/input_metrics.h"

namespace gradmill::model_server {
namespace {

std::shared_ptr<ByteShare> wait_for_unit(const std::shared_ptr<ByteBudget>& budget) {
  auto share = std::make_shared<ByteShare>(budget);
  if (!share->take(1, ByteBudget::Clock::now() + std::chrono::minutes(1))) {
    throw Error(ErrorCode::kUnavailable, "the server is busy with other requests; try again");
  }
  return share;
}

/// Runs a pretrained network once, because only a worker can tell whether its graph is intact. The
/// worker is then ready for the first request.
void probe_backbone(std::shared_ptr<const model::Model> network, const std::string& origin) {
  if (!network->signature().takes_items()) {
    network = network->embedder(ImageFit::kAsModel);
  }
  if (network == nullptr) {
    return;
  }
  const bool is_image = network->signature().backbone->input == InputKind::kImage;
  const std::string item = rest::item_in(is_image ? kExampleImage : kExampleText, "", is_image);
  ItemBatch items;
  items.add({.bytes = item});
  const Predictions predictions = network->predict(items.view(), {});
  if (const auto error = predictions.view(network->layout()).error_at(0)) {
    throw invalid_input(origin +
                        ": a test prediction failed: " + std::string(row_error_text(*error)));
  }
}

}  // namespace

/// Predicts on the thread of the request.
class LocalHost::Runner final : public rest::ModelRunner {
 public:
  Runner(LocalHost& host, const ModelRevision& revision, std::uint32_t version)
      : host_(host),
        model_(model::load_model(revision.file, revision.origin, model::Probabilities::kAsServed)) {
    const formats::ModelFile& file = revision.file;
    served_ = {.model = host.options_.name,
               .version = version,
               .file = {},
               .features = file.backbone ? 1 : file.problem.row_width,
               .labels = signature().labels,
               .layout = model_->layout(),
               .has_encoder = file.metadata.contains("encoder"),
               .backbone = signature().backbone,
               .positive_class = signature().decision.positive_class};
    calibration_.problem = file.problem;
    calibration_.metadata[evaluation::kResidualQuantilesKey] =
        file.metadata_value(evaluation::kResidualQuantilesKey);
    if (file.backbone) {
      probe_backbone(model_, revision.origin);
    }
    if (host.options_.monitors_inputs) {
      monitor_.emplace(signature());
    }
  }

  [[nodiscard]] const ServedModel& served() const { return served_; }
  [[nodiscard]] const model::Signature& signature() const { return model_->signature(); }

  Predictions predict(const rest::Call& /*call*/, const model::Batch& batch) override {
    host_.requests_.request_started(served_);
    try {
      return compute(batch);
    } catch (const Error& error) {
      host_.requests_.request_failed(served_, error.code());
      throw;
    }
  }

  evaluation::PredictionIntervals intervals(double coverage) override {
    return {calibration_, coverage};
  }

  [[nodiscard]] wire::QueryStatistics statistics() const {
    wire::QueryStatistics all;
    all.queries = queries_;
    all.rows = rows_;
    const auto count = static_cast<double>(std::max<std::int64_t>(all.queries, 1));
    all.queue_seconds.mean = to_seconds(Duration(queue_ticks_.load())) / count;
    all.compute_seconds.mean = to_seconds(Duration(compute_ticks_.load())) / count;
    all.total_seconds.mean = all.queue_seconds.mean + all.compute_seconds.mean;
    return all;
  }

  [[nodiscard]] std::optional<InputStatistics> inputs() const {
    return monitor_ ? std::optional(monitor_->statistics()) : std::nullopt;
  }

 private:
  Predictions compute(const model::Batch& batch) {
    // A few table rows need little memory, and must not queue behind a large table.
    constexpr std::size_t kUnqueuedRowsMax = 16;
    const std::size_t rows = model::row_count(batch);
    const TimePoint arrived = TimePoint::clock::now();
    const std::shared_ptr<ByteShare> unit =
        served_.backbone || rows > kUnqueuedRowsMax ? wait_for_unit(host_.computing_) : nullptr;
    const TimePoint started = TimePoint::clock::now();
    Predictions predictions = model_->predict(batch, {});
    const Duration queued = started - arrived;
    const Duration computed = TimePoint::clock::now() - started;
    if (monitor_) {
      monitor_->add(model::count_inputs(signature(), batch), predictions.view(served_.layout));
    }
    ++queries_;
    rows_ += static_cast<std::int64_t>(rows);
    queue_ticks_ += queued.count();
    compute_ticks_ += computed.count();
    host_.requests_.batch_sent(served_, rows);
    host_.requests_.request_succeeded(served_, {queued, computed, queued + computed});
    return predictions;
  }

  LocalHost& host_;
  const std::shared_ptr<const model::Model> model_;
  ServedModel served_;
  formats::ModelFile calibration_;  // Only what intervals need.
  std::optional<model::InputMonitor> monitor_;
  std::atomic<std::int64_t> queries_ = 0;
  std::atomic<std::int64_t> rows_ = 0;
  std::atomic<Duration::rep> queue_ticks_ = 0;
  std::atomic<Duration::rep> compute_ticks_ = 0;
};

LocalHost::LocalHost(ServerOptions options, const ModelRevision& first)
    : options_(std::move(options)),
      computing_(std::make_shared<ByteBudget>(options_.threads)),
      parsing_(std::make_shared<ByteBudget>(options_.threads)) {
  load(first);
}

void LocalHost::load(const ModelRevision& revision) {
  const std::shared_ptr<const rest::TableModel> previous = current();  // Freed outside the lock.
  model::ModelTarget target = model::ModelTarget::of(revision.file);
  if (previous != nullptr && !target.matches(target_)) {
    throw invalid_input(fmt::format("{} predicts {} instead of {}; restart the server to serve it",
                                    revision.origin,
                                    target.text(),
                                    target_.text()));
  }
  const std::uint32_t next = previous == nullptr ? 1 : previous->served->version + 1;
  auto loaded =
      std::make_shared<Runner>(*this, revision, revision.version > 0 ? revision.version : next);
  auto described = std::make_shared<const rest::TableModel>(
      rest::describe_model({loaded, &loaded->served()}, {loaded, &loaded->signature()}, loaded));
  target_ = std::move(target);
  const std::lock_guard lock(mutex_);
  model_ = std::move(described);
  runner_ = std::move(loaded);
}

std::shared_ptr<const rest::TableModel> LocalHost::current() const {
  const std::lock_guard lock(mutex_);
  return model_;
}

std::shared_ptr<LocalHost::Runner> LocalHost::runner() const {
  const std::lock_guard lock(mutex_);
  return runner_;
}

std::optional<InputStatistics> LocalHost::inputs() const { return runner()->inputs(); }

void LocalHost::collect(rest::MetricFamilies& all) {
  all.add("served_version",
          "The version of the model that answers requests.",
          {{"model", options_.name}},
          current()->served->version);
  requests_.collect(all, {options_.name});
  const std::shared_ptr<Runner> loaded = runner();
  if (const std::optional<InputStatistics> received = loaded->inputs()) {
    rest::add_input_metrics(all, options_.name, loaded->served().version, *received);
  }
}

std::shared_ptr<const rest::TableModel> LocalHost::find(const std::string& reference) {
  std::shared_ptr<const rest::TableModel> found = current();
  if (reference == options_.name) {
    return found;
  }
  const std::uint32_t version = found->served->version;
  const ModelReference wanted = parse_model_reference(reference);
  if (wanted.model != options_.name ||
      (wanted.version > 0 ? wanted.version != version : wanted.alias != options_.alias)) {
    throw Error(ErrorCode::kNotFound,
                fmt::format("there is no model {}; this server has only {}",
                            quoted_name(reference),
                            version_reference(options_.name, version)));
  }
  return found;
}

std::vector<ModelReference> LocalHost::champions() const {
  return {{options_.name, current()->served->version, ""}};
}

std::vector<std::int64_t> LocalHost::versions(const std::string& /*model*/) const {
  return {current()->served->version};
}

wire::QueryStatistics LocalHost::statistics(const std::string& /*model*/,
                                            std::uint32_t /*version*/) const {
  return runner()->statistics();
}

std::string LocalHost::outage(bool /*needs_backbone*/) const { return ""; }

std::shared_ptr<void> LocalHost::reserve_table(const std::string& /*caller*/,
                                               std::uint64_t /*bytes*/) {
  return wait_for_unit(parsing_);
}

}  // namespace gradmill::model_server
