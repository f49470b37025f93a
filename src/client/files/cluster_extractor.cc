#include "client/files/cluster_extractor.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include <fmt/core.h>

#include "client/link/lookups.h"
#include "engine/embed/backbone_source.h"
#include "engine/embed/feature_cache.h"
#include "engine/predict/prediction_job.h"
#include "protocol/model_name.h"
#include "wire/description.h"
#include "wire/job_convert.h"
#include "wire/prediction_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::client {
namespace {

using MessageSink = std::function<void(const std::string&)>;

/// Looks up a model reference, or the imported version of an hf: source.
std::optional<ServedModel> find_registered_backbone(CoordinatorClient& link,
                                                    const std::string& backbone) try {
  if (!backbone.starts_with("hf:")) {
    return find_served_model(link, backbone);
  }
  for (const wire::ModelSummary& version : find_models(link, "")) {
    if (engine::matches_hub_source(backbone, version.backbone.source, version.backbone.revision) &&
        version.job_id.empty()) {
      return find_served_model(link, version_reference(version.model, version.version));
    }
  }
  return std::nullopt;
} catch (const Error& error) {
  if (error.code() != ErrorCode::kNotFound && error.code() != ErrorCode::kInvalidInput) {
    throw;
  }
  return std::nullopt;
}

/// Returns the version of model `name` whose model file is `file`, if there is one.
std::optional<ServedModel> find_version_with_file(CoordinatorClient& link,
                                                  const std::string& name,
                                                  const BlobRef& file) {
  if (find_registered_backbone(link, name)) {
    for (const wire::ModelSummary& version : find_models(link, name)) {
      ServedModel served = find_served_model(link, version_reference(name, version.version));
      if (served.file == file) {
        return served;
      }
    }
  }
  return std::nullopt;
}

ServedModel resolve_backbone(CoordinatorClient& link,
                             const std::string& backbone,
                             const model::ImportOptions& options,
                             const MessageSink& report) {
  if (const auto registered = find_registered_backbone(link, backbone)) {
    return *registered;
  }
  const Blob file = engine::local_backbone(backbone, options);
  static_cast<void>(engine::describe_backbone(file));  // Do not register an unusable model.
  const std::string name = engine::backbone_model_name(backbone);
  if (const auto registered = find_version_with_file(link, name, file.ref)) {
    return *registered;
  }
  const auto imported = link.call_with_blob(file, &Service::importModel, [&](auto& request) {
    request.model = name;
    request.file = wire::to_wire(file.ref);
  });
  const std::string reference = version_reference(name, imported.version);
  report("the backbone is registered as " + reference);
  return find_served_model(link, reference);
}

/// Narrows `allowed` only if runtimes differ, so that nodes that join later can normally help.
engine::RuntimeGroup choose_extraction_nodes(CoordinatorClient& link, const NodeFilter& allowed) {
  std::vector<engine::RuntimeGroup> capable;
  for (const wire::NodeStatus& node : find_nodes(link)) {
    const std::optional<Address> address = parse_address(node.node);
    if (node.state == wire::NodeState::ALIVE && !node.runtime.empty() && address &&
        allows_node(allowed, node.name, *address)) {
      capable.push_back({node.runtime, {node.node}});
    }
  }
  engine::RuntimeGroup group = engine::largest_runtime_group(capable);
  if (group.nodes.size() == capable.size()) {
    group.nodes = allowed;
  }
  return group;
}

/// Downloads the `rows` embeddings of a job as they are computed.
Predictions collect_embeddings(CoordinatorClient& link,
                               const std::string& id,
                               const ServedModel& model,
                               std::int64_t rows,
                               const MessageSink& report) {
  constexpr std::chrono::seconds kReportInterval{5};
  auto next_report = std::chrono::steady_clock::now() + kReportInterval;
  Predictions all;
  wire::JobPredictionsRequest page;
  page.job_id = id;
  page.rows_max = kPredictionRowsMax;
  for (bool ended = false; !ended;) {
    const JobPredictions part = wire::job_predictions_from(
        link.long_poll(
            &Service::jobPredictions,
            [&](auto& request) { request = page; },
            [](const auto& update) { return update.ended || update.rows > 0; }),
        page,
        model);
    all.values += part.predictions.values;
    page.first_row += part.rows;
    ended = part.ended;
    if (const auto now = std::chrono::steady_clock::now(); now >= next_report) {
      report(fmt::format("embedded {} of {}", page.first_row, rows));
      next_report = now + kReportInterval;
    }
  }
  if (page.first_row < rows) {
    const wire::JobStatus status = find_job(link, id).status;
    throw Error(
        status.state == wire::JobState::CANCELLED ? ErrorCode::kCancelled : ErrorCode::kFailed,
        fmt::format("job {} {}: {}", id, wire::enum_name(status.state), status.message));
  }
  return all;
}

Predictions run_extraction_job(CoordinatorClient& link,
                               std::span<const engine::Item> items,
                               const PredictionPlan& plan,
                               const NodeFilter& nodes,
                               const MessageSink& report) {
  const std::string id = "features-" + random_id(12);
  const engine::PredictionJob job = engine::make_item_job(items, plan);
  try {
    link.submit(wire::to_wire(id, job.specification, {.nodes = nodes}),
                blob_source_of(job.blobs),
                "job " + id + " may have been accepted");
    report(fmt::format("computing {} embeddings in job {}", items.size(), id));
    return collect_embeddings(link, id, plan.model, std::ssize(items), report);
  } catch (const Error&) {
    link.abandon_job(id);
    throw;
  }
}

}  // namespace

engine::FeatureExtractor cluster_extractor(CoordinatorClient& link,
                                           const std::string& backbone,
                                           const NodeFilter& nodes,
                                           const model::ImportOptions& options) {
  const MessageSink report = options.on_message ? options.on_message : [](const std::string&) {};
  const engine::RuntimeGroup group = choose_extraction_nodes(link, nodes);
  const PredictionPlan plan =
      engine::embedding_plan(resolve_backbone(link, backbone, options, report));
  const auto embed = [&link, plan, group, report](std::span<const engine::Item> items) {
    return run_extraction_job(link, items, plan, group.nodes, report);
  };
  return {.file = plan.model.file,
          .backbone = plan.model.backbone.value(),
          .runtime = group.runtime,
          .cache_directory = engine::default_feature_cache(),
          .embed = embed};
}

}  // namespace gradmill::client
