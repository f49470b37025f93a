#include "base/number.h"
#include "coordinator/api/model_data.h"
#include "coordinator/api/routes/routes.h"
#include "model/onnx/onnx_file.h"
#include "pipeline/evaluate/promotion.h"
#include "wire/diagnostic_convert.h"
#include "wire/prediction_convert.h"
#include "wire/promotion_convert.h"

namespace gradmill::coordinator::web {
namespace {

wire::ModelPage list_models(Call& call, const wire::PageRequest& request) {
  return page_of(
      &wire::ModelPage::models,
      call.backend.coordinator.models().champions(request.cursor, limit_of(request.limit) + 1),
      request,
      &wire::ModelSummary::model);
}

wire::ModelPage list_versions(Call& call, const wire::VersionPageRequest& request) {
  return page_of(&wire::ModelPage::models,
                 call.backend.coordinator.models().versions(request.model),
                 request,
                 [](const wire::ModelSummary& summary) { return descending(summary.version); });
}

wire::ModelDetails model_details(Call& call, const wire::ServedModelRequest& request) {
  return call.backend.coordinator.models().details(request.model);
}

http::Response model_file(Call& call, const wire::ModelFileRequest& request) {
  using Format = wire::FileFormat;
  const Format::type format =
      request.format == Format::UNKNOWN ? Format::SAFETENSORS : request.format;
  const std::shared_ptr<const ModelVersion> version =
      call.backend.coordinator.models().resolve(request.model);
  const std::string name =
      version->model + '-' + std::to_string(version->version) + '.' + wire::enum_name(format);
  http::Response response = {.type = kBytes, .headers = {attachment_header(name)}};
  if (!version->backbone || format == Format::ONNX) {  // Otherwise, a backbone stays mapped.
    call.exchange.reserve_memory(4 * version->file.bytes);
  }
  const SharedBytes file = call.backend.coordinator.results().get_blob(version->file).bytes;
  if (format == Format::ONNX) {
    response.body = exchange::encode_onnx(formats::decode_model(file, request.model));
  } else if (version->backbone) {
    response.source = stream_of(file);
  } else {
    response.body = *file;
  }
  return response;
}

void check_signature(const Blob& file) {
  const formats::ModelFile model = formats::decode_model(file.bytes, "the body");
  static_cast<void>(model::Signature::of(model, "the body"));
}

/// Reads the request body into the blob cache, which keeps a large file on disk.
Blob receive_model(Call& call) {
  constexpr std::uint64_t kFileBytesMax = std::uint64_t{1} << 30U;
  constexpr std::uint64_t kParameterBytes = 96 << 20;  // Parsing copies members, but no backbone.
  const auto announced = parse_integer<std::uint64_t>(call.request().header("content-length"));
  BlobBuffer buffer = call.backend.coordinator.blobs().cache().allocate(
      std::min(announced.value_or(kFileBytesMax), kFileBytesMax));
  call.exchange.read(kFileBytesMax, [&](std::string_view part) { buffer.append(part); });
  call.exchange.reserve_memory(2 * std::min(buffer.size(), kParameterBytes));
  call.check_right();
  const SharedBytes bytes = buffer.finish();
  return {{sha256(*bytes), bytes->size()}, bytes};
}

http::Response import_model(Call& call) {
  if (call.request().media_type() != kBytes) {
    throw wrong_type(call.request(), kBytes);
  }
  wire::ImportModelRequest request;
  request.model = call.subject = parse_url<wire::ServedModelRequest>(call).model;
  const Blob file = receive_model(call);
  check_signature(file);
  request.file = wire::to_wire(file.ref);
  const BlobPin pin = call.backend.coordinator.blobs().put(file);
  return json_response(wire::to_json(call.invoke(&Service::importModel, request)));
}

pipeline::Promotion compare_for_promotion(const Call& call, const wire::PromotionRequest& request) {
  Coordinator& coordinator = call.backend.coordinator;
  std::optional<EvaluationData> data;
  if (!request.validation_id.empty() && !request.force) {
    data.emplace(call, request.validation_id, 2);
  }
  const auto served = [&](const VersionSummary& version) {
    return call.backend.predictor.served(version.reference());
  };
  const pipeline::PromotionSource source = {
      [&](const std::string& name) {
        return wire::version_summary_from(coordinator.models().details(name));
      },
      [&](const VersionSummary& version) {
        return wire::training_job_from(coordinator.jobs().details(version.job), version);
      },
      [&](const BlobRef& blob) { return coordinator.results().get_blob(blob); },
      [&](const VersionSummary& version) { return model_to_evaluate(call, served(version)); },
      [&](const VersionSummary& version, const model::Signature& signature) {
        return data.value().read(*served(version), signature);
      }};
  return pipeline::check_promotion(
      source, {request.reference, request.alias_name, request.force, request.validation_id});
}

wire::PromotionResult promote_model(Call& call, const wire::PromotionRequest& request) {
  // A retry gets its first result, even if the versions can no longer be compared.
  const bool is_retry = call.backend.coordinator.submissions().has_taken("", request.call_id);
  const pipeline::Promotion promotion =
      is_retry ? pipeline::Promotion{request.reference} : compare_for_promotion(call, request);
  wire::PromoteModelRequest change;
  change.reference = promotion.reference;
  change.alias_name = request.alias_name;
  change.force = request.force;
  change.call_id = request.call_id;
  if (promotion.incumbent) {
    change.__set_from_version(*promotion.incumbent);
  }
  wire::PromotionResult result;
  result.move = call.invoke(&Service::promoteModel, change).move;
  result.reference = request.reference;
  result.notes = promotion.notes;
  result.warnings = wire::to_wire(promotion.warnings);
  return result;
}

/// Rejects an explicit version 0, which would delete all versions.
wire::DeleteModelResponse delete_model(Call& call, const wire::DeleteModelRequest& request) {
  if (request.version == 0 &&
      fields_in_url(call, wire::describe<wire::DeleteModelRequest>()).contains("version")) {
    throw invalid_input("'version' must be at least 1; omit it to delete all versions");
  }
  return call.invoke(&Service::deleteModel, request);
}

}  // namespace

Routes model_routes() {
  Route import_route =
      body_route<wire::ServedModelRequest>("POST /api/v1/models",
                                           "importModel",
                                           "Import a safetensors file as a model version.",
                                           import_model)
          .taking({kBytes});
  import_route.response = &wire::describe<wire::ImportModelResponse>();
  return {
      route("GET /api/v1/models",
            "listModels",
            "List models with their champion versions.",
            list_models),
      import_route,
      route("GET /api/v1/models/{model}",
            "getModel",
            "Get a model version's lineage and metrics.",
            model_details),
      route("GET /api/v1/models/{model}/versions",
            "listModels.versions",
            "List a model's versions.",
            list_versions),
      route("GET /api/v1/models/{model}/file",
            "getModelFile",
            "Download a model version.",
            model_file)
          .returning({kBytes}),
      route("GET /api/v1/models/{reference}/statistics",
            "modelStatistics",
            "Get a model version's throughput, latency, input statistics and predicted classes.",
            &Service::modelStatistics),
      route("POST /api/v1/models/{reference}:promote",
            "promoteModel",
            "Promote a version to champion or to another alias.",
            promote_model),
      route("POST /api/v1/models/{model}:rollback",
            "rollbackModel",
            "Roll an alias back to its previous version.",
            &Service::rollbackModel),
      route("DELETE /api/v1/models/{model}",
            "deleteModel",
            "Delete one version or all versions of a model.",
            delete_model),
  };
}

}  // namespace gradmill::coordinator::web
