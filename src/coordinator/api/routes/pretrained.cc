// Imports pretrained models as long-running preparations.
#include "coordinator/api/backbones.h"
#include "coordinator/api/routes/routes.h"
#include "protocol/model_name.h"
#include "wire/imported_backbone.h"

namespace gradmill::coordinator::web {
namespace {

wire::Preparation start_import(Call& call, const wire::ImportPretrainedRequest& request) {
  const std::string source = expand_short_name(request.source);
  if (!is_hub_source(source)) {
    throw invalid_input(
        "'source' must be a short name such as resnet18, or hf:OWNER/NAME; import local files with "
        "gradmill model import");
  }
  const std::string name = request.model.empty() ? backbone_model_name(source) : request.model;
  check_model_name(name);
  call.subject = name + ' ' + source;
  if (const auto found = wire::find_imported_backbone(
          call.backend.coordinator.models().champions(), request.source, source);
      found && request.if_missing) {
    wire::Preparation done;
    done.state = wire::PreparationState::SUCCEEDED;
    done.model = *found;
    return done;
  }
  return start_hub_import(
      call.backend.coordinator, call.backend.preparations, source, name, call.principal.user);
}

wire::ImageTrainingCheck check_images(Call& call, const wire::Nothing& /*request*/) {
  return check_image_training(call.backend.coordinator);
}

wire::Preparation get_preparation(Call& call, const wire::PreparationRequest& request) {
  return call.backend.preparations.status(request.preparation_id);
}

}  // namespace

Routes pretrained_routes() {
  return {
      route("POST /api/v1/preparations:import",
            "importModel.pretrained",
            "Start importing a model from the Hugging Face hub.",
            start_import)
          .needing("source"),
      route("GET /api/v1/preparations:check",
            "getPreparation.check",
            "Check that the cluster can train on images, before uploading them.",
            check_images),
      route("GET /api/v1/preparations/{preparation_id}",
            "getPreparation",
            "Get the progress or the result of an import.",
            get_preparation),
  };
}

}  // namespace gradmill::coordinator::web
