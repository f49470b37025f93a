#include "coordinator/api/routes/routes.h"
#include "wire/node_address.h"

namespace gradmill::coordinator::web {
namespace {

Address address_in(Call& call,
                   const std::string& node,
                   ErrorCode if_unknown = ErrorCode::kNotFound) {
  return wire::node_address(call.backend.coordinator.membership().nodes(), node, if_unknown);
}

wire::NodePage list_nodes(Call& call, const wire::PageRequest& request) {
  std::vector<wire::NodeStatus> nodes = call.backend.coordinator.membership().nodes();
  call.backend.predictor.add_last_predictions(nodes);
  return page_of(&wire::NodePage::nodes, nodes, request, &wire::NodeStatus::node);
}

wire::NodeStatus add_node(Call& call, const wire::NodeRequest& request) {
  return call.backend.coordinator.membership().add_node(
      address_in(call, request.node, ErrorCode::kInvalidInput), wire::call_from(request.call_id));
}

wire::NodeStatus remove_node(Call& call, const wire::NodeRequest& request) {
  const Address address = address_in(call, request.node);
  wire::RemoveNodeRequest removal;
  removal.host = address.host;
  removal.port = address.port;
  removal.wait_ms = 1000;
  removal.call_id = request.call_id;
  return call.invoke(&Service::removeNode, removal).node;
}

wire::CoordinatorStatus set_policy(Call& call, const wire::PolicyChoice& request) {
  call.backend.coordinator.set_policy(request.policy);
  return call.backend.coordinator.status();
}

wire::SetFaultsResponse set_fault_settings(Call& call, const wire::SetFaultsRequest& request) {
  wire::SetFaultsRequest resolved = request;
  if (request.scope == wire::FaultScope::NODE && request.port == 0) {
    const Address address = address_in(call, request.host);
    resolved.host = address.host;
    resolved.port = address.port;
  }
  return call.invoke(&Service::setFaults, resolved);
}

wire::SetFaultsResponse set_fault_preset(Call& call, const wire::FaultPresetRequest& request) {
  wire::SetFaultsResponse response;
  response.reports = call.backend.faults.set(
      request.node.empty() ? FaultTarget()
                           : FaultTarget{FaultScope::kNode, address_in(call, request.node)},
      request.preset == "none" ? FaultSettings() : fault_preset(request.preset));
  return response;
}

}  // namespace

Routes node_routes() {
  return {
      route("GET /api/v1/nodes", "listNodes", "List nodes and their status.", list_nodes),
      route("POST /api/v1/nodes", "addNode", "Add a running node.", add_node),
      route("DELETE /api/v1/nodes/{node}",
            "removeNode",
            "Remove a node after it finishes its current tasks.",
            remove_node),
      route("PUT /api/v1/policy",
            "setPolicy",
            "Set the scheduling policy until the coordinator restarts.",
            set_policy),
      route("GET /api/v1/scheduling",
            "getScheduling",
            "Get the scheduling mode.",
            &Service::getScheduling),
      route("PUT /api/v1/scheduling",
            "setScheduling",
            "Set the scheduling mode: shared nodes (global) or dedicated nodes (local).",
            &Service::setScheduling),
      route("GET /api/v1/faults",
            "listFaults",
            "List fault injection settings and counts.",
            &Service::listFaults),
      route("PUT /api/v1/faults", "setFaults", "Configure fault injection.", set_fault_settings)
          .failing(404),
      route("POST /api/v1/faults:preset",
            "setFaults.preset",
            "Make nodes drop RPCs at a preset rate, or clear their faults.",
            set_fault_preset)
          .failing(404),
  };
}

}  // namespace gradmill::coordinator::web
