// The calls of CoordinatorService that manage nodes, scheduling and fault injection.
#pragma once

#include <wire/CoordinatorService.h>

#include "coordinator/adapter/client_session.h"

namespace gradmill::coordinator {

/// A base class of the coordinator's handler. thrift/coordinator.thrift documents the calls.
class ClusterHandler : public virtual wire::CoordinatorServiceIf {
 public:
  /// `session` must be valid during every call.
  explicit ClusterHandler(ClientSession& session) : session_(session) {}

  void join(wire::JoinResponse& response, const wire::JoinRequest& request) final;
  void addNode(wire::AddNodeResponse& response, const wire::AddNodeRequest& request) final;
  void removeNode(wire::RemoveNodeResponse& response, const wire::RemoveNodeRequest& request) final;
  void listNodes(wire::ListNodesResponse& response, const wire::ListNodesRequest& request) final;
  void getCoordinator(wire::CoordinatorStatus& response,
                      const wire::GetCoordinatorRequest& request) final;
  void setScheduling(wire::SetSchedulingResponse& response,
                     const wire::SetSchedulingRequest& request) final;
  void getScheduling(wire::GetSchedulingResponse& response,
                     const wire::GetSchedulingRequest& request) final;
  void setFaults(wire::SetFaultsResponse& response, const wire::SetFaultsRequest& request) final;
  void listFaults(wire::ListFaultsResponse& response, const wire::ListFaultsRequest& request) final;

 private:
  ClientSession& session_;
  Coordinator& coordinator_ = session_.parts().coordinator;
  const FaultRelay& faults_ = session_.parts().faults;
  RemotePredictor& predictor_ = session_.parts().predictor;
  Enrollments* const enrollments_ = session_.parts().enrollments;
};

}  // namespace gradmill::coordinator
