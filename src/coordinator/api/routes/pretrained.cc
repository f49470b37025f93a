// Imports pretrained models and trains heads on them, as long-running preparations.
#include "coordinator/api/backbones.h"
#include "coordinator/api/job_submission.h"
#include "coordinator/api/routes/routes.h"
#include "coordinator/api/stored_items.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator::web {
namespace {

wire::Preparation start_import(Call& call, const wire::ImportPretrainedRequest& request) {
  if (!is_hub_source(request.source)) {
    throw invalid_input(
        "'source' must be hf:OWNER/NAME; import local files with gradmill model import");
  }
  const std::string name =
      request.model.empty() ? engine::backbone_model_name(request.source) : request.model;
  check_model_name(name);
  call.subject = name + ' ' + request.source;
  Coordinator* const coordinator = &call.backend.coordinator;
  return call.backend.preparations.start(
      [coordinator, name, request](const PreparationContext& context) {
        wire::Preparation result;
        result.model = import_from_hub(*coordinator, request.source, name, context);
        return result;
      });
}

/// The work of a training preparation. The constructor validates the request.
class HeadPreparation {
 public:
  HeadPreparation(const Call& call, const wire::TrainHeadRequest& request)
      : backend_(call.backend),
        caller_(call.caller()),
        data_(request.training),
        backbone_(request.backbone.empty() ? engine::default_image_backbone() : request.backbone),
        options_(training_options_in(request.training)) {
    data_.call_id = with_own_call_id(call, wire::to_json(data_)).at("call_id").get<std::string>();
    submission_ = submission_of(with_job_id(data_));
    submission_.is_retryable = false;  // No request is waiting, so a slow store can be waited for.
    submission_.options.model = model_name_in(data_);
    if (request.backbone.empty() && !has_images()) {
      throw invalid_input(
          "'backbone' is required for a table; for images, end 'data_id' with a slash");
    }
  }

  [[nodiscard]] const std::string& job_id() const { return submission_.id; }

  wire::Preparation operator()(const PreparationContext& context) {
    const engine::TrainingJob job = has_images() ? image_job(context) : text_job(context);
    wire::Preparation result;
    result.__set_job(submit_training(backend_.coordinator, submission_, job));
    return result;
  }

 private:
  [[nodiscard]] bool has_images() const { return data_.data_id.ends_with('/'); }

  [[nodiscard]] engine::FeatureExtractor extractor(const PreparationContext& context) const {
    const auto model =
        backend_.predictor.served(resolve_backbone(backend_.coordinator, backbone_, context));
    context.report("reading the data", 0, 0);
    return job_extractor(backend_.coordinator, *model, submission_.options, context);
  }

  [[nodiscard]] engine::TrainingJob image_job(const PreparationContext& context) const {
    const engine::ItemSet training = stored_images(backend_.files, data_.data_id);
    const engine::ItemSet validation = data_.validation_id.empty()
                                           ? engine::ItemSet()
                                           : stored_images(backend_.files, data_.validation_id);
    return engine::make_image_training_job(training, validation, options_, extractor(context));
  }

  [[nodiscard]] engine::TrainingJob text_job(const PreparationContext& context) {
    const engine::FeatureExtractor features = extractor(context);
    const StoredTables tables(backend_.uploads, caller_, data_);
    submission_.options.inputs = tables.inputs();
    return engine::make_text_training_job(tables.read(options_.reading), options_, features);
  }

  Backend& backend_;
  std::string caller_;
  wire::TrainDataRequest data_;
  std::string backbone_;
  engine::TrainingOptions options_;
  Submission submission_;
};

wire::Preparation start_head_training(Call& call, const wire::TrainHeadRequest& request) {
  HeadPreparation work(call, request);
  call.subject = work.job_id();
  return call.backend.preparations.start(std::move(work));
}

wire::ImageTrainingCheck check_images(Call& call, const wire::Nothing& /*request*/) {
  wire::ImageTrainingCheck check;
  try {
    check_image_training(call.backend.coordinator);
  } catch (const Error& error) {
    if (error.code() != ErrorCode::kFailed) {
      throw;
    }
    check.error_message = error.what();
  }
  return check;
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
      route("POST /api/v1/preparations:train",
            "submitJob.head",
            "Start extracting features with a backbone, and then train a model on them.",
            start_head_training)
          .needing("training"),
      route("GET /api/v1/preparations:check",
            "getPreparation.check",
            "Check that the cluster can train on images, before uploading them.",
            check_images),
      route("GET /api/v1/preparations/{preparation_id}",
            "getPreparation",
            "Get the progress or the result of an import or a feature extraction.",
            get_preparation),
  };
}

}  // namespace gradmill::coordinator::web
