#include "coordinator/store/members_file.h"

#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "coordinator/store/files/sealed_file.h"
#include "coordinator/store/json/json_values.h"

namespace gradmill::coordinator {
namespace {

using nlohmann::json;

constexpr std::string_view kTakenOut = "taken-out ";
// Of earlier programs: the node went on under its other names.
constexpr std::string_view kNameTakenOut = "name-taken-out ";
constexpr std::uint64_t kMembersBytesMax = std::uint64_t{64} << 20U;

StoredMembers members_of(std::string_view text) {
  return parsed(text, [](const json& object) {
    StoredMembers members;
    const auto scheduling = scheduling_mode(object.at("scheduling").get_ref<const std::string&>());
    if (!scheduling) {
      throw Damage("invalid scheduling mode");
    }
    members.scheduling = *scheduling;
    for (const json& item : object.at("nodes")) {
      Address address;
      std::string standing;
      get_exactly(item.at(0), address.host);
      get_exactly(item.at(1), address.port);
      get_exactly(item.at(2), standing);
      members.nodes[address] = node_of(address, standing);
    }
    return members;
  });
}

}  // namespace

std::string standing_of(const StoredNode& node) {
  if (!node.taken_out) {
    return std::string(name_of(node.source)) + (node.incarnation.empty() ? "" : " ") +
           node.incarnation;
  }
  return std::string(kTakenOut) + node.incarnation;
}

StoredNode node_of(const Address& address, std::string_view standing) {
  if (standing.starts_with(kTakenOut)) {
    return {.address = address,
            .taken_out = true,
            .incarnation = std::string(standing.substr(kTakenOut.size()))};
  }
  if (standing.starts_with(kNameTakenOut)) {
    return {.address = address};
  }
  const std::size_t blank = standing.find(' ');
  const std::string incarnation(blank == std::string_view::npos ? "" : standing.substr(blank + 1));
  for (const NodeSource source : {NodeSource::kListed, NodeSource::kJoined, NodeSource::kAdded}) {
    if (name_of(source) == standing.substr(0, blank)) {
      return {.address = address, .source = source, .incarnation = incarnation};
    }
  }
  throw Damage("invalid node membership state");
}

std::string text_of(const StoredMembers& members) {
  json nodes = json::array();
  for (const auto& [address, node] : members.nodes) {
    nodes.push_back(json::array({address.host, address.port, standing_of(node)}));
  }
  return dump({{"scheduling", name_of(members.scheduling)}, {"nodes", std::move(nodes)}});
}

FileContent members_file(std::uint64_t commit, const StoredMembers& members) {
  FileContent content;
  const std::array sections = {content.keep(text_of(members))};
  return seal(FileKind::kMembers, commit, sections, std::move(content));
}

std::optional<FromFile<StoredMembers>> parse_members(std::string_view bytes) {
  const auto sealed = unseal(bytes, FileKind::kMembers, 1);
  if (!sealed) {
    return std::nullopt;
  }
  try {
    return FromFile<StoredMembers>{members_of(sealed->sections[0]), sealed->commit};
  } catch (const Damage&) {
    return std::nullopt;
  }
}

std::optional<FromFile<StoredMembers>> read_members(const StatePaths& paths) {
  const auto bytes = read_if_there(paths.members(), kMembersBytesMax);
  return bytes ? parse_members(*bytes) : std::nullopt;
}

}  // namespace gradmill::coordinator
