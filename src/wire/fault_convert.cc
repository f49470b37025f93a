#include "wire/fault_convert.h"

#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

constexpr EnumTable<gradmill::FaultScope, FaultScope::type, 3> kScopes = {{
    {gradmill::FaultScope::kNode, FaultScope::NODE},
    {gradmill::FaultScope::kAllNodes, FaultScope::ALL_NODES},
    {gradmill::FaultScope::kCoordinator, FaultScope::COORDINATOR},
}};

}  // namespace

FaultSettings to_wire(const gradmill::FaultSettings& faults) {
  FaultSettings to;
  to.drop_requests = faults.drop_requests;
  to.drop_replies = faults.drop_replies;
  to.delay_ms = static_cast<std::int32_t>(faults.delay.count());
  to.corrupt = faults.corrupt;
  to.slow = faults.slow;
  to.crash_after = static_cast<std::int64_t>(faults.crash_after);
  return to;
}

gradmill::FaultSettings faults_from(const FaultSettings& faults) {
  gradmill::FaultSettings to;
  to.drop_requests = faults.drop_requests;
  to.drop_replies = faults.drop_replies;
  to.delay = std::chrono::milliseconds(faults.delay_ms);
  to.corrupt = faults.corrupt;
  to.slow = faults.slow;
  to.crash_after =
      unsigned_from<std::uint64_t>(faults.crash_after, "the number of tasks before a crash");
  check_faults(to);
  return to;
}

void check_fault_state(const FaultState& state) {
  static_cast<void>(faults_from(state.faults));
  const FaultCounts& all = state.injected;
  for (const std::int64_t count :
       {all.drop_requests, all.drop_replies, all.delay, all.corrupt, all.slow}) {
    static_cast<void>(unsigned_from<std::uint64_t>(count, "the number of injected faults"));
  }
}

SetFaultsRequest to_wire(const gradmill::FaultTarget& target,
                         const gradmill::FaultSettings& faults) {
  SetFaultsRequest to;
  to.scope = to_wire(target.scope, kScopes);
  to.host = target.node.host;
  to.port = target.node.port;
  to.faults = to_wire(faults);
  return to;
}

gradmill::FaultTarget fault_target_from(const SetFaultsRequest& request) {
  gradmill::FaultTarget to;
  to.scope = enum_from(request.scope, kScopes, "the fault scope");
  if (to.scope == gradmill::FaultScope::kNode) {
    to.node = address_from(request.host, request.port);
  }
  return to;
}

}  // namespace gradmill::wire
