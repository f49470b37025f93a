#include "wire/fault_convert.h"

#include <string>

#include <gtest/gtest.h>

#include "wire/refusals.h"

namespace gradmill::wire {
namespace {

using std::chrono::milliseconds;

gradmill::FaultSettings faults() {
  return {.drop_requests = 0.1,
          .drop_replies = 0.2,
          .delay = milliseconds(3),
          .corrupt = 0.4,
          .slow = 5,
          .crash_after = 6};
}

FaultState state() {
  FaultState sound;
  sound.faults = to_wire(faults());
  return sound;
}

TEST(FaultConvert, SettingsRoundTrip) { EXPECT_EQ(faults_from(to_wire(faults())), faults()); }

TEST(FaultConvert, NamesTheFieldThatIsWrong) {
  const InvalidCases<FaultState> invalid_cases = {
      {"dropped requests", [](auto& message) { message.faults.drop_requests = 2; }},
      {"dropped replies", [](auto& message) { message.faults.drop_replies = -1; }},
      {"the request delay", [](auto& message) { message.faults.delay_ms = -1; }},
      {"the request delay", [](auto& message) { message.faults.delay_ms = 60'001; }},
      {"corrupted results", [](auto& message) { message.faults.corrupt = 2; }},
      {"slowdown factor", [](auto& message) { message.faults.slow = 0; }},
      {"before a crash", [](auto& message) { message.faults.crash_after = -1; }},
      {"injected faults", [](auto& message) { message.injected.drop_requests = -1; }},
      {"injected faults", [](auto& message) { message.injected.drop_replies = -1; }},
      {"injected faults", [](auto& message) { message.injected.delay = -1; }},
      {"injected faults", [](auto& message) { message.injected.corrupt = -1; }},
      {"injected faults", [](auto& message) { message.injected.slow = -1; }},
  };
  expect_refusals(state(), invalid_cases, check_fault_state);
}

TEST(FaultConvert, TargetsRoundTrip) {
  for (const gradmill::FaultTarget& target :
       {gradmill::FaultTarget{gradmill::FaultScope::kNode, {"h", 9}},
        gradmill::FaultTarget{gradmill::FaultScope::kAllNodes},
        gradmill::FaultTarget{gradmill::FaultScope::kCoordinator}}) {
    const SetFaultsRequest request = to_wire(target, faults());
    EXPECT_EQ(fault_target_from(request), target);
    EXPECT_EQ(faults_from(request.faults), faults());
  }
  const InvalidCases<SetFaultsRequest> invalid_cases = {
      {"the fault scope", [](auto& message) { message.scope = FaultScope::UNKNOWN; }},
      {"the node's host", [](auto& message) { message.host = ""; }},
      {"the node's port", [](auto& message) { message.port = 0; }},
  };
  expect_refusals(
      to_wire({gradmill::FaultScope::kNode, {"h", 9}}, {}), invalid_cases, fault_target_from);
}

}  // namespace
}  // namespace gradmill::wire
