#include "coordinator/api/backbones.h"

#include <algorithm>
#include <chrono>

#include <fmt/core.h>

#include "base/mapped_file.h"
#include "coordinator/api/job_submission.h"
#include "engine/embed/feature_cache.h"
#include "engine/predict/prediction_job.h"
#include "model/pretrained/runtime.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator::web {
namespace {

/// Returns the largest group of live nodes with equal runtimes. If all nodes agree, its filter
/// stays `allowed`, so that nodes which join later take part.
engine::RuntimeGroup extraction_nodes(Coordinator& coordinator, const NodeFilter& allowed) {
  std::vector<engine::RuntimeGroup> nodes;
  for (const wire::NodeStatus& node : coordinator.membership().nodes()) {
    if (node.state == wire::NodeState::ALIVE && !node.runtime.empty() &&
        allows_node(allowed, node.name, parse_address(node.node).value_or(Address()))) {
      nodes.push_back({node.runtime, {node.node}});
    }
  }
  engine::RuntimeGroup group = engine::largest_runtime_group(nodes);
  if (group.nodes.size() == nodes.size()) {
    group.nodes = allowed;
  }
  return group;
}

/// Waits for the output of a job. A shutdown ends the wait, because the job service then throws.
Predictions await_embeddings(Coordinator& coordinator,
                             const std::string& job,
                             std::size_t rows,
                             const PreparationContext& context) {
  constexpr std::uint32_t kRowsPerRead = 1024;
  Predictions all;
  for (std::size_t done = 0; done < rows;) {
    const JobPredictions part =
        coordinator.jobs().predictions(job, done, kRowsPerRead, std::chrono::seconds(1));
    all.values += part.predictions.values;
    done += part.rows;
    if (part.ended && done < rows) {
      const std::string reason = coordinator.jobs().summary(job).message;
      throw Error(ErrorCode::kFailed,
                  fmt::format("the feature extraction in job '{}' did not finish: {}",
                              job,
                              reason.empty() ? "it was cancelled" : reason));
    }
    context.report("extracting features in job " + job, done, rows);
  }
  coordinator.results().note_taken(job);
  return all;
}

}  // namespace

std::string import_from_hub(Coordinator& coordinator,
                            const std::string& source,
                            const std::string& name,
                            const PreparationContext& context) {
  const auto report = [&](const std::string& step) { context.report(step, 0, 0); };
  report("importing " + source);
  const SharedBytes bytes =
      map_file(model::import_pretrained(source, "", {.stop = context.stop, .on_message = report}));
  report("registering " + name);
  const Blob file = {{sha256(*bytes), bytes->size()}, bytes};
  const BlobPin pin = coordinator.blobs().put(file);
  return version_reference(name, coordinator.models().import_version(name, file.ref).version);
}

std::string resolve_backbone(Coordinator& coordinator,
                             const std::string& backbone,
                             const PreparationContext& context) {
  if (!is_hub_source(backbone)) {
    return backbone;
  }
  for (const wire::ModelSummary& summary : coordinator.models().champions()) {
    if (engine::matches_hub_source(backbone, summary.backbone.source, summary.backbone.revision) &&
        summary.job_id.empty()) {
      return version_reference(summary.model, static_cast<std::uint32_t>(summary.version));
    }
  }
  return import_from_hub(coordinator, backbone, engine::backbone_model_name(backbone), context);
}

void check_image_training(Coordinator& coordinator) {
  const auto is_image_backbone = [](const wire::ModelSummary& summary) {
    return summary.backbone.input == wire::InputKind::IMAGE && summary.backbone.embedding > 0 &&
           summary.job_id.empty();
  };
  if (model::pretrained_runtime().empty() &&
      std::ranges::none_of(coordinator.models().champions(), is_image_backbone)) {
    throw Error(ErrorCode::kFailed,
                fmt::format("the coordinator lacks the 'pretrained' extra; run {}, and restart the "
                            "coordinator and its nodes from that environment",
                            kInstallPretrained));
  }
  extraction_nodes(coordinator, {});
}

engine::FeatureExtractor job_extractor(Coordinator& coordinator,
                                       const ServedModel& model,
                                       const SubmitOptions& options,
                                       const PreparationContext& context) {
  const PredictionPlan plan = engine::embedding_plan(model);
  const engine::RuntimeGroup group = extraction_nodes(coordinator, options.nodes);
  SubmitOptions placement;
  placement.priority = options.priority;
  placement.nodes = group.nodes;
  const auto embed =
      [&coordinator, &context, plan, placement](std::span<const engine::Item> items) {
        const Submission submission = {"features-" + random_id(8), random_id(32), placement};
        const engine::PredictionJob job = engine::make_item_job(items, plan);
        submit_job(coordinator, submission, job.specification, job.blobs);
        return await_embeddings(coordinator, submission.id, items.size(), context);
      };
  return {.file = model.file,
          .backbone = model.backbone.value_or(BackboneInfo()),
          .runtime = group.runtime,
          .cache_directory = engine::default_feature_cache(),
          .embed = embed};
}

}  // namespace gradmill::coordinator::web
