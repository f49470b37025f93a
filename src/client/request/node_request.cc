#include "client/request/node_request.h"

#include <array>

#include "base/program/arguments.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"

namespace gradmill::client {
namespace {

using program::CommandLine;
using Words = std::vector<std::string>;

std::optional<Request> parse_join(const Words& words) {
  JoinNodeRequest request;
  CommandLine line(program_name() + " node join", "Add a running compute node to the cluster.");
  line.positional(kNode, "HOST:PORT of the node, or the name of a node that has left");
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.node = read_node(*arguments);
  return request;
}

std::optional<Request> parse_leave(const Words& words) {
  CommandLine line(program_name() + " node leave", "Drain a node and remove it from the cluster.");
  line.positional(kNode, "name or HOST:PORT of the node")
      .epilogue("A node that joined with a token is locked out, and its tasks run elsewhere.\n");
  LeaveNodeRequest request;
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.node = read_node(*arguments);
  return request;
}

}  // namespace

std::span<const Command> node_subcommands() {
  static const std::array<Command, 2> commands = {{
      {"join", "", "join HOST:PORT", "Add a node", parse_join},
      {"leave", "", "leave NAME|HOST:PORT", "Drain and remove a node", parse_leave},
  }};
  return commands;
}

}  // namespace gradmill::client
