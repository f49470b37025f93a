#include "client/commands/node_commands.h"

#include <string>

#include "base/random_id.h"
#include "client/report/node_tables.h"
#include "program/exit_code.h"

namespace gradmill::client {

int run(const JoinNodeRequest& request, CoordinatorClient& link, const Console& console) {
  const auto answer = link.call(&Service::addNode, [&](auto& ask) {
    ask.host = request.node.host;
    ask.port = request.node.port;
  });
  write_node(console.out, answer.node, request.format);
  return program::kSucceeded;
}

int run(const LeaveNodeRequest& request, CoordinatorClient& link, const Console& console) {
  const std::string call = random_id(32);
  bool told = false;
  for (;;) {
    const auto answer = link.await(
        &Service::removeNode,
        [&](auto& ask) {
          ask.host = request.node.host;
          ask.port = request.node.port;
          ask.call_id = call;
        },
        [](const auto& now) { return now.node.running == 0; });
    const wire::NodeStatus& node = answer.node;
    if (node.running == 0) {
      write_node(console.out, node, request.format);
      return program::kSucceeded;
    }
    if (console.interrupted) {
      console.tell(
          "left; node ", request.node.text(), " still finishes its tasks and gets no more");
      return program::kDetached;
    }
    if (!told) {
      console.tell("node ", request.node.text(), " finishes ", node.running, " tasks");
      told = true;
    }
  }
}

}  // namespace gradmill::client
