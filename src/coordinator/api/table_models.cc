#include "coordinator/api/table_models.h"

#include <fmt/core.h>

#include "net/http/message.h"

namespace gradmill::coordinator::web {
namespace {

/// Predicts on the nodes in a request's `node` parameter, or on any node.
class NodeRunner final : public rest::ModelRunner {
 public:
  NodeRunner(RemotePredictor& predictor, std::shared_ptr<const ServedModel> served)
      : predictor_(predictor), served_(std::move(served)) {}

  Predictions predict(const rest::Call& call, const model::Batch& batch) override {
    PredictionCaller caller = {.has_left = [&] { return call.exchange.has_hung_up(); }};
    for (const auto& [name, value] : call.request().parameters()) {
      if (name == "node") {
        const std::vector<std::string_view> names = http::split(value, ',');
        caller.nodes.assign(names.begin(), names.end());
      }
    }
    return predictor_.predict(served_, batch, caller).rows;
  }

  evaluation::PredictionIntervals intervals(double coverage) override {
    return predictor_.intervals(*served_, coverage);
  }

 private:
  RemotePredictor& predictor_;
  const std::shared_ptr<const ServedModel> served_;
};

}  // namespace

std::shared_ptr<const TableModel> TableModels::find(const std::string& reference) {
  const std::shared_ptr<const ServedModel> served = predictor_.served(reference);
  if (auto cached = cache_.find(served.get())) {
    return cached;
  }
  auto model = std::make_shared<TableModel>(rest::describe_model(
      served, predictor_.signature(*served), std::make_shared<NodeRunner>(predictor_, served)));
  cache_.put(served.get(), model, 3 * metadata_bytes(*served), served->registration);
  return model;
}

std::vector<ModelReference> TableModels::champions() const {
  std::vector<ModelReference> all;
  for (const wire::ModelSummary& champion : coordinator_.models().champions()) {
    all.push_back({champion.model, static_cast<std::uint32_t>(champion.version), ""});
  }
  return all;
}

std::vector<std::int64_t> TableModels::versions(const std::string& model) const {
  std::vector<std::int64_t> all;
  for (const wire::ModelSummary& version : coordinator_.models().versions(model)) {
    all.push_back(version.version);
  }
  return {all.rbegin(), all.rend()};
}

wire::QueryStatistics TableModels::statistics(const std::string& model,
                                              std::uint32_t version) const {
  return coordinator_.models()
      .recorders()
      .statistics(model, version, TimePoint::clock::now())
      .requests;
}

std::string TableModels::outage(bool needs_backbone) const {
  std::string reason = "no live node is available to serve predictions";
  for (const wire::NodeStatus& node : coordinator_.membership().nodes()) {
    if (node.state != wire::NodeState::ALIVE) {
      continue;
    }
    if (!needs_backbone || !node.runtime.empty()) {
      return "";
    }
    reason = fmt::format("no live node runs pretrained models; run {}", kInstallPretrained);
  }
  return reason;
}

std::shared_ptr<void> TableModels::reserve_table(const std::string& caller, std::uint64_t bytes) {
  return std::make_shared<Uploads::Reservation>(uploads_, caller, bytes);
}

}  // namespace gradmill::coordinator::web
