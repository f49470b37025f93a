#include "client/commands/node_commands.h"

#include <string>

#include "base/program/arguments.h"
#include "base/program/exit_code.h"
#include "base/random_id.h"
#include "client/link/lookups.h"
#include "client/report/node_tables.h"

namespace gradmill::client {
namespace {

/// Returns the address of the node called `name`. Members take precedence over nodes that have
/// left.
Address address_of_named_node(CoordinatorClient& link, const std::string& name) {
  std::vector<Address> members;
  std::vector<Address> departed;
  for (const wire::NodeStatus& node : find_nodes(link)) {
    if (const auto address = parse_address(node.node); address && node.name == name) {
      (node.state == wire::NodeState::LEFT ? departed : members).push_back(*address);
    }
  }
  const std::vector<Address>& found = members.empty() ? departed : members;
  if (found.empty()) {
    throw Error(ErrorCode::kNotFound,
                "there is no node " + name + "; see " + program_name() + " node list");
  }
  if (found.size() > 1) {
    throw invalid_input("several nodes are named " + name + "; specify one of " +
                        program::address_list(found));
  }
  return found.front();
}

}  // namespace

int run(const JoinNodeRequest& request, CoordinatorClient& link, const Console& console) {
  const auto response = link.call(&Service::addNode, [&](auto& rpc_request) {
    rpc_request.host = request.node.host;
    rpc_request.port = request.node.port;
  });
  write_node(console.out, response.node, request.format);
  return program::kSucceeded;
}

int run(const LeaveNodeRequest& request, CoordinatorClient& link, const Console& console) {
  const Address address =
      request.name.empty() ? request.node : address_of_named_node(link, request.name);
  const std::string call = random_id(32);
  bool reported = false;
  for (;;) {
    const auto response = link.long_poll(
        &Service::removeNode,
        [&](auto& rpc_request) {
          rpc_request.host = address.host;
          rpc_request.port = address.port;
          rpc_request.call_id = call;
        },
        [](const auto& now) { return now.node.running == 0; });
    const wire::NodeStatus& node = response.node;
    if (node.running == 0) {
      write_node(console.out, node, request.format);
      return program::kSucceeded;
    }
    if (console.interrupted) {
      console.notify("detached; node ", address.text(), " is still draining and gets no new tasks");
      return program::kDetached;
    }
    if (!reported) {
      console.notify("node ", address.text(), " is draining; tasks still running: ", node.running);
      reported = true;
    }
  }
}

}  // namespace gradmill::client
