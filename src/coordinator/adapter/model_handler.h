// The calls of CoordinatorService that manage and serve registered models.
#pragma once

#include <wire/CoordinatorService.h>

#include "coordinator/adapter/client_session.h"
#include "net/rpc/blob_transfer.h"
#include "protocol/items.h"

namespace gradmill::coordinator {

/// A base class of the coordinator's handler. thrift/coordinator.thrift documents the calls.
class ModelHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// `session` must be valid during every call.
  explicit ModelHandler(ClientSession& session) : session_(session) {}

  void listModels(wire::ListModelsResponse& response, const wire::ListModelsRequest& request) final;
  void getModel(wire::GetModelResponse& response, const wire::GetModelRequest& request) final;
  void modelStatistics(wire::ModelStatisticsResponse& response,
                       const wire::ModelStatisticsRequest& request) final;
  void importModel(wire::ImportModelResponse& response,
                   const wire::ImportModelRequest& request) final;
  void promoteModel(wire::PromoteModelResponse& response,
                    const wire::PromoteModelRequest& request) final;
  void rollbackModel(wire::RollbackModelResponse& response,
                     const wire::RollbackModelRequest& request) final;
  void deleteModel(wire::DeleteModelResponse& response,
                   const wire::DeleteModelRequest& request) final;
  void servedModel(wire::ServedModelResponse& response,
                   const wire::ServedModelRequest& request) final;
  void putRows(wire::PutBlobResponse& response, const wire::PutBlobRequest& request) final;
  void predict(wire::PredictResponse& response, const wire::PredictRequest& request) final;

 private:
  ClientSession& session_;
  Coordinator& coordinator_ = session_.parts().coordinator;
  RemotePredictor& predictor_ = session_.parts().predictor;
  rpc::BlobReceiver rows_receiver_{kItemRecordBytesMax, &coordinator_.blobs().cache()};
  Blob uploaded_rows_;  // For the next prediction. Viewers send them, so they are never stored.
};

}  // namespace gradmill::coordinator
