#include "protocol/node_status.h"

#include <array>
#include <cstddef>

#include <fmt/core.h>

#include "protocol/backbone_info.h"

namespace gradmill {

std::string_view name_of(NodeState state) {
  static constexpr std::array<std::string_view, 4> kNames = {"alive", "suspect", "failed", "left"};
  return kNames[static_cast<std::size_t>(state)];
}

std::string_view name_of(NodeSource source) {
  static constexpr std::array<std::string_view, 3> kNames = {"listed", "joined", "added"};
  return kNames[static_cast<std::size_t>(source)];
}

Error unknown_node_error(const std::string& name) {
  return {ErrorCode::kNotFound, fmt::format("no node named '{}'; see gradmill node list", name)};
}

Error no_finetune_node_error(bool is_filtered) {
  return invalid_input(
      fmt::format("no {}node can train image networks; run {} on the nodes and restart "
                  "them (with autoscaling, set --min-nodes 1)",
                  is_filtered ? "selected " : "",
                  kInstallFinetune));
}

}  // namespace gradmill
