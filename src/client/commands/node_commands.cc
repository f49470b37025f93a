#include "client/commands/node_commands.h"

#include <string>

#include "base/program/exit_code.h"
#include "base/random_id.h"
#include "client/report/node_tables.h"
#include "client/sdk/link/lookups.h"

namespace gradmill::client {

int run(const JoinNodeRequest& request, CoordinatorClient& link, const Console& console) {
  const Address address = find_node_address(link, request.node, ErrorCode::kInvalidInput);
  const auto response = link.call(&Service::addNode, [&](auto& rpc_request) {
    rpc_request.host = address.host;
    rpc_request.port = address.port;
  });
  write_node(console.out, response.node, request.format);
  return program::kSucceeded;
}

int run(const LeaveNodeRequest& request, CoordinatorClient& link, const Console& console) {
  const Address address = find_node_address(link, request.node);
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
