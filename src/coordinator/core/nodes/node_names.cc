// Members that are one process under several addresses.
#include <algorithm>
#include <tuple>

#include "coordinator/core/nodes/node_registry.h"

namespace gradmill::coordinator {

std::optional<NodeId> NodeRegistry::first_name_of(NodeId id) const {
  const std::string& incarnation = nodes_[id].hello.incarnation;
  const auto names = processes_.find(incarnation);
  if (names == processes_.end()) {
    return std::nullopt;
  }
  for (const NodeId other : names->second) {
    if (other != id && nodes_[other].state == NodeState::kAlive) {
      return other;
    }
  }
  return std::nullopt;
}

std::string NodeRegistry::other_name_in_words(const Node& node) const {
  return "is the same node as " + nodes_[*node.first_name].address.text() +
         " and receives its tasks at that address";
}

std::set<NodeId> NodeRegistry::names_of(NodeId id) const {
  const auto names = processes_.find(nodes_.at(id).hello.incarnation);
  return names == processes_.end() ? std::set<NodeId>{id} : names->second;
}

NodeId NodeRegistry::counted_among(const std::set<NodeId>& names) const {
  return std::ranges::min(names, {}, [&](NodeId name) {
    const Node& node = nodes_.at(name);
    return std::tuple(!node.counts(),
                      node.state != NodeState::kAlive,
                      !node.reachable(),
                      node.first_name.has_value());
  });
}

bool NodeRegistry::is_counted_name(NodeId id) const {
  return nodes_.at(id).counts() && id == counted_among(names_of(id));
}

std::map<std::string, std::string> NodeRegistry::counted_names() const {
  std::map<NodeId, std::set<NodeId>> by_origin;
  for (NodeId id = 0; id < nodes_.size(); ++id) {
    if (const NodeId origin = nodes_[id].origin; origin != id) {
      by_origin[origin].insert({origin, id});
    }
  }
  std::map<std::string, std::string> counted;
  for (const auto& [origin, names] : by_origin) {
    const Node& first = nodes_[counted_among(names)];
    for (const NodeId name : names) {
      const Node& other = nodes_[name];
      // An address may have come to be that of another process, or of a new member.
      const bool is_another_node =
          (other.reachable() && other.hello.incarnation != first.hello.incarnation) ||
          find(other.address).value_or(name) != name;
      if (other.address != first.address && !is_another_node) {
        counted.emplace(other.address.text(), first.address.text());
      }
    }
  }
  return counted;
}

bool NodeRegistry::is_out_by_another_name(NodeId id) const {
  const Node& node = nodes_.at(id);
  const std::set<NodeId> names = names_of(id);
  return !node.removed && std::any_of(names.begin(), names.end(), [&](NodeId name) {
    const Node& other = nodes_[name];
    return other.removed && other.removed_incarnation == node.hello.incarnation &&
           (!node.added_at || *node.added_at < other.removed_at);
  });
}

void NodeRegistry::set_incarnation(NodeId id, const std::string& incarnation) {
  std::string& known = nodes_.at(id).hello.incarnation;
  if (known == incarnation) {
    return;
  }
  if (const auto names = processes_.find(known); names != processes_.end()) {
    names->second.erase(id);
    if (names->second.empty()) {
      processes_.erase(names);
    }
  }
  known = incarnation;
  if (incarnation.empty()) {
    return;
  }
  std::set<NodeId>& names = processes_[incarnation];
  names.insert(id);
  NodeId origin = id;
  for (const NodeId name : names) {
    origin = std::min(origin, nodes_[name].origin);
  }
  for (const NodeId name : names) {
    nodes_[name].origin = origin;
  }
}

std::size_t NodeRegistry::count_nodes(const std::set<NodeId>& names) const {
  std::set<NodeId> origins;
  for (const NodeId name : names) {
    origins.insert(nodes_.at(name).origin);
  }
  return origins.size();
}

}  // namespace gradmill::coordinator
