#include "wire/node_address.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/plain_text.h"
#include "protocol/node_filter.h"
#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

Address parse_node_address(const std::string& text) {
  const std::optional<Address> address = parse_address(text);
  if (!address) {
    throw invalid_input(quoted_value(text, 100) + " is not a name or HOST:PORT");
  }
  return address_from(address->host, address->port);
}

}  // namespace

Address node_address(std::span<const NodeStatus> nodes,
                     const std::string& node,
                     ErrorCode if_unknown) {
  if (!is_valid_node_name(node)) {
    return parse_node_address(node);
  }
  std::vector<std::string> members;
  std::vector<std::string> departed;
  for (const NodeStatus& status : nodes) {
    if (status.name == node) {
      (status.state == NodeState::LEFT ? departed : members).push_back(status.node);
    }
  }
  const std::vector<std::string>& found = members.empty() ? departed : members;
  if (found.empty()) {
    throw Error(
        if_unknown,
        "there is no node " + node + "; specify HOST:PORT, or a name from gradmill node list");
  }
  if (found.size() > 1) {
    throw invalid_input(
        fmt::format("several nodes are named {}; specify one of {}", node, fmt::join(found, ", ")));
  }
  return parse_node_address(found.front());
}

}  // namespace gradmill::wire
