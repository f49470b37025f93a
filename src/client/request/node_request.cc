#include "client/request/node_request.h"

#include <array>

#include "base/program/arguments.h"
#include "client/request/common_options.h"
#include "client/request/program_name.h"

namespace gradmill::client {
namespace {

using program::CommandLine;
using Words = std::vector<std::string>;

template <class R>
std::optional<Request> parse_one(CommandLine line, const Words& words) {
  R request;
  line.positional(kNode, "HOST:PORT of the node");
  const auto arguments = parse_common(line, words, request);
  if (!arguments) {
    return std::nullopt;
  }
  request.node = arguments->address(kNode);
  return request;
}

std::optional<Request> parse_join(const Words& words) {
  return parse_one<JoinNodeRequest>(
      {program_name() + " node join", "Add a running compute node to the cluster."}, words);
}

std::optional<Request> parse_leave(const Words& words) {
  return parse_one<LeaveNodeRequest>(
      {program_name() + " node leave", "Drain a node and remove it from the cluster."}, words);
}

}  // namespace

std::span<const Command> node_subcommands() {
  static const std::array<Command, 2> commands = {{
      {"join", "", "join HOST:PORT", "Add a node", parse_join},
      {"leave", "", "leave HOST:PORT", "Drain and remove a node", parse_leave},
  }};
  return commands;
}

}  // namespace gradmill::client
