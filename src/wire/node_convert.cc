#include "wire/node_convert.h"

#include <algorithm>

#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

constexpr std::size_t kNameMax = 64;

constexpr EnumTable<gradmill::NodeState, NodeState::type, 4> kNodeStates = {{
    {gradmill::NodeState::kAlive, NodeState::ALIVE},
    {gradmill::NodeState::kSuspect, NodeState::SUSPECT},
    {gradmill::NodeState::kFailed, NodeState::FAILED},
    {gradmill::NodeState::kLeft, NodeState::LEFT},
}};

constexpr EnumTable<gradmill::NodeSource, NodeSource::type, 3> kSources = {{
    {gradmill::NodeSource::kListed, NodeSource::LISTED},
    {gradmill::NodeSource::kJoined, NodeSource::JOINED},
    {gradmill::NodeSource::kAdded, NodeSource::ADDED},
}};

}  // namespace

NodeState::type to_wire(gradmill::NodeState state) { return to_wire(state, kNodeStates); }
NodeSource::type to_wire(gradmill::NodeSource source) { return to_wire(source, kSources); }

JoinResponse to_wire(const gradmill::JoinResult& result) {
  JoinResponse to;
  to.accepted = result.accepted;
  to.message = result.message;
  to.coordinator_id = result.coordinator;
  to.heartbeat_interval_ms = result.heartbeat_interval.count();
  return to;
}

gradmill::JoinResult join_result_from(const JoinResponse& response) {
  if (response.coordinator_id.size() > kNameMax ||
      (response.accepted && response.coordinator_id.empty())) {
    throw invalid_input("the coordinator's id is missing or too long");
  }
  constexpr std::int64_t kYearMs = 365LL * 86'400'000;  // So that sums of times do not overflow.
  return {.accepted = response.accepted,
          .message = response.message,
          .coordinator = response.coordinator_id,
          .heartbeat_interval = std::chrono::milliseconds(
              std::clamp<std::int64_t>(response.heartbeat_interval_ms, 0, kYearMs))};
}

std::string incarnation_from(const std::string& incarnation) {
  if (incarnation.empty() || incarnation.size() > kNameMax) {
    throw invalid_input("the node's incarnation is missing or too long");
  }
  return incarnation;
}

}  // namespace gradmill::wire
