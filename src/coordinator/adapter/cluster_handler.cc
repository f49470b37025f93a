#include "coordinator/adapter/cluster_handler.h"

#include "wire/fault_convert.h"
#include "wire/node_convert.h"
#include "wire/response_budget.h"
#include "wire/scheduling_convert.h"
#include "wire/wire_convert.h"

namespace gradmill::coordinator {

void ClusterHandler::join(wire::JoinResponse& response, const wire::JoinRequest& request) {
  response = wire::translate([&] {
    const Address address = wire::address_from(request.host, request.port);
    const std::string incarnation = wire::incarnation_from(request.incarnation);
    if (enrollments_ != nullptr) {
      coordinator_.membership().check_reachable(address, incarnation);
      enrollments_->bind_node(session_.caller().name, address);
    }
    return wire::to_wire(coordinator_.membership().join(address, incarnation));
  });
}

void ClusterHandler::addNode(wire::AddNodeResponse& response, const wire::AddNodeRequest& request) {
  response.node = wire::translate([&] {
    return coordinator_.membership().add_node(wire::address_from(request.host, request.port),
                                              wire::call_from(request.call_id));
  });
  session_.audit("addNode", request);
}

void ClusterHandler::removeNode(wire::RemoveNodeResponse& response,
                                const wire::RemoveNodeRequest& request) {
  response.node = wire::translate([&] {
    const Address address = wire::address_from(request.host, request.port);
    wire::NodeStatus removed = coordinator_.membership().remove_node(
        address, session_.long_poll(request.wait_ms).time(), wire::call_from(request.call_id));
    if (enrollments_ != nullptr) {
      enrollments_->revoke_node(address);
    }
    return removed;
  });
  session_.audit("removeNode", request);
}

void ClusterHandler::listNodes(wire::ListNodesResponse& response,
                               const wire::ListNodesRequest& request) {
  wire::translate([&] {
    std::vector<wire::NodeStatus> nodes = coordinator_.membership().nodes();
    predictor_.add_last_predictions(nodes);
    wire::ResponseBudget budget;
    response.more = !wire::fill(response.nodes, budget, nodes, skip_of(request));
  });
}

void ClusterHandler::getCoordinator(wire::CoordinatorStatus& response,
                                    const wire::GetCoordinatorRequest& /*request*/) {
  response = wire::translate([&] { return coordinator_.status(); });
}

void ClusterHandler::setScheduling(wire::SetSchedulingResponse& response,
                                   const wire::SetSchedulingRequest& request) {
  wire::translate([&] {
    coordinator_.set_scheduling(wire::scheduling_from(request.mode),
                                wire::call_from(request.call_id));
  });
  response.mode = request.mode;
  session_.audit("setScheduling", request);
}

void ClusterHandler::getScheduling(wire::GetSchedulingResponse& response,
                                   const wire::GetSchedulingRequest& /*request*/) {
  response.mode = wire::translate([&] { return wire::to_wire(coordinator_.scheduling()); });
}

void ClusterHandler::setFaults(wire::SetFaultsResponse& response,
                               const wire::SetFaultsRequest& request) {
  response.reports = wire::translate([&] {
    return faults_.set(wire::fault_target_from(request),
                       wire::faults_from(request.faults),
                       wire::call_from(request.call_id));
  });
  session_.audit("setFaults", request);
}

void ClusterHandler::listFaults(wire::ListFaultsResponse& response,
                                const wire::ListFaultsRequest& /*request*/) {
  response.reports = wire::translate([&] { return faults_.list(); });
}

}  // namespace gradmill::coordinator
