#include "coordinator/adapter/model_handler.h"

#include <utility>

#include "wire/input_convert.h"
#include "wire/prediction_convert.h"
#include "wire/response_budget.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {

void ModelHandler::listModels(wire::ListModelsResponse& response,
                              const wire::ListModelsRequest& request) {
  wire::translate([&] {
    wire::ResponseBudget budget;
    response.more =
        !wire::fill(response.models,
                    budget,
                    request.model.empty() ? coordinator_.models().champions()
                                          : coordinator_.models().versions(request.model),
                    skip_of(request));
  });
}

void ModelHandler::getModel(wire::GetModelResponse& response,
                            const wire::GetModelRequest& request) {
  response.model =
      wire::translate([&] { return coordinator_.models().details(request.reference); });
}

void ModelHandler::modelStatistics(wire::ModelStatisticsResponse& response,
                                   const wire::ModelStatisticsRequest& request) {
  response = wire::translate([&] { return coordinator_.models().statistics(request.reference); });
}

void ModelHandler::importModel(wire::ImportModelResponse& response,
                               const wire::ImportModelRequest& request) {
  response.model = request.model;
  response.version = wire::translate([&] {
    const BlobRef file = wire::blob_from(request.file, "the model file");
    const BlobPin pin = std::exchange(session_.uploads().latest, nullptr);
    return coordinator_.models()
        .import_version(
            request.model, file, wire::call_from(request.call_id), session_.caller().identity())
        .version;
  });
  session_.audit("importModel", request);
}

void ModelHandler::promoteModel(wire::PromoteModelResponse& response,
                                const wire::PromoteModelRequest& request) {
  response.reference = request.reference;
  response.move = wire::translate([&] {
    std::optional<std::uint32_t> incumbent;
    if (request.__isset.from_version) {
      incumbent = wire::unsigned_from<std::uint32_t>(request.from_version, "the version");
    }
    return coordinator_.models().promote(request.reference,
                                         request.alias_name,
                                         request.force,
                                         wire::call_from(request.call_id),
                                         incumbent);
  });
  session_.audit("promoteModel", request);
}

void ModelHandler::rollbackModel(wire::RollbackModelResponse& response,
                                 const wire::RollbackModelRequest& request) {
  response.model = request.model;
  response.move = wire::translate([&] {
    return coordinator_.models().roll_back(
        request.model,
        request.alias_name,
        wire::unsigned_from<std::uint32_t>(request.from_version, "the version"),
        wire::call_from(request.call_id));
  });
  session_.audit("rollbackModel", request);
}

void ModelHandler::deleteModel(wire::DeleteModelResponse& response,
                               const wire::DeleteModelRequest& request) {
  response.model = request.model;
  wire::translate([&] {
    const auto version = wire::unsigned_from<std::uint32_t>(request.version, "the version");
    if (version > 0) {
      coordinator_.models().delete_version(
          request.model, version, wire::call_from(request.call_id));
    } else {
      coordinator_.models().delete_model(request.model, wire::call_from(request.call_id));
    }
  });
  session_.audit("deleteModel", request);
}

void ModelHandler::servedModel(wire::ServedModelResponse& response,
                               const wire::ServedModelRequest& request) {
  response = wire::translate([&] { return wire::to_wire(*predictor_.served(request.model)); });
}

void ModelHandler::putRows(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) {
  wire::translate([&] {
    const auto offset = wire::unsigned_from<std::uint64_t>(request.offset, "the offset");
    uploaded_rows_ =
        rows_receiver_.add(wire::blob_from(request.blob, "the rows"), offset, request.data)
            .value_or(Blob());
    response.digest = request.blob.digest;
    response.received = request.offset + std::ssize(request.data);
  });
}

void ModelHandler::predict(wire::PredictResponse& response, const wire::PredictRequest& request) {
  response = wire::translate([&] {
    const Blob values = std::exchange(uploaded_rows_, {});
    return wire::to_wire(predictor_.predict(request.model,
                                            wire::rows_from(request.rows, values),
                                            {request.nodes, session_.caller().has_left},
                                            wire::from_wire(request.inputs)));
  });
}

}  // namespace gradmill::coordinator
