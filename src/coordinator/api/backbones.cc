#include "coordinator/api/backbones.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/mapped_file.h"
#include "coordinator/api/job_submission.h"
#include "model/pretrained/runtime.h"
#include "pipeline/embed/embedding_cache.h"
#include "pipeline/predict/prediction_job.h"
#include "protocol/model_name.h"
#include "wire/imported_backbone.h"
#include "wire/node_slots.h"

namespace gradmill::coordinator::web {

wire::Preparation start_hub_import(Coordinator& coordinator,
                                   Preparations& imports,
                                   const std::string& source,
                                   const std::string& name,
                                   const std::string& user) {
  return imports.start([&coordinator, source, name, user](const PreparationContext& context) {
    context.report("importing " + source);
    const SharedBytes bytes = map_file(
        model::import_pretrained(source, "", {.stop = context.stop, .on_message = context.report}));
    context.report("registering " + name);
    const Blob file = {{sha256(*bytes), bytes->size()}, bytes};
    const BlobPin pin = coordinator.blobs().put(file);
    return version_reference(name,
                             coordinator.models().import_version(name, file.ref, "", user).version);
  });
}

std::string resolve_backbone(Coordinator& coordinator,
                             Preparations& imports,
                             const std::string& backbone,
                             const std::string& user) {
  const std::string source = expand_short_name(backbone);
  if (!is_hub_source(source)) {
    return backbone;
  }
  if (const auto found =
          wire::find_imported_backbone(coordinator.models().champions(), backbone, source)) {
    return *found;
  }
  const wire::Preparation status =
      imports.wait(start_hub_import(coordinator, imports, source, backbone_model_name(source), user)
                       .preparation_id);
  require_input(status.state == wire::PreparationState::SUCCEEDED, status.message);
  return status.model;
}

wire::ImageTrainingCheck check_image_training(Coordinator& coordinator) {
  const auto failure_of = [](const auto& check) -> std::string {
    try {
      check();
      return "";
    } catch (const Error& error) {
      return error.what();
    }
  };
  const auto lacks = [](std::string_view extra, std::string_view command) {
    return fmt::format(
        "the coordinator lacks the {}; run {}, and restart the coordinator and its nodes from that "
        "environment",
        extra,
        command);
  };
  const auto backbone_failure = [&](wire::InputKind::type input) {
    const auto is_backbone = [input](const wire::ModelSummary& summary) {
      return summary.backbone.input == input && wire::is_imported_backbone(summary);
    };
    if (model::pretrained_runtime().empty() &&
        std::ranges::none_of(coordinator.models().champions(), is_backbone)) {
      return lacks("'pretrained' extra", kInstallPretrained);
    }
    return failure_of([&] { coordinator.submissions().check_runtime(); });
  };
  wire::ImageTrainingCheck result;
  result.error_message = backbone_failure(wire::InputKind::IMAGE);
  result.text_message = backbone_failure(wire::InputKind::TEXT);
  result.finetune_message =
      failure_of([&] { wire::check_finetune_nodes(coordinator.membership().nodes(), {}); });
  if (model::finetune_runtime().empty()) {
    result.import_message = lacks("'finetune' extra", kInstallFinetune);
  }
  return result;
}

}  // namespace gradmill::coordinator::web
