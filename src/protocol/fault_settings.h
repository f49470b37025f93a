// Faults that a process injects into its own work on purpose, as all programs speak of them.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string_view>

#include "base/address.h"

namespace gradmill {

/// What check_faults() allows at most.
inline constexpr std::chrono::milliseconds kFaultDelayMax{60'000};
inline constexpr double kFaultSlowMax = 1000;
inline constexpr std::uint64_t kCrashAfterMax = 1'000'000'000;

/// All faults of one process. Calls are those about tasks at a node, those of clients at a
/// coordinator.
struct FaultSettings {
  double drop_requests = 0;            ///< Share of calls that are not executed.
  double drop_replies = 0;             ///< Share of calls that are executed and not answered.
  std::chrono::milliseconds delay{0};  ///< Before each call is executed.
  double corrupt = 0;                  ///< Nodes: share of results that are spoiled.
  double slow = 1;                     ///< Nodes: a task takes so many times as long.
  std::uint64_t crash_after = 0;       ///< Dies as the so manyth task or call begins; 0: never.

  friend bool operator==(const FaultSettings&, const FaultSettings&) = default;
};

/// Whose faults are meant.
enum class FaultScope { kNode, kAllNodes, kCoordinator };

struct FaultTarget {
  FaultScope scope = FaultScope::kAllNodes;
  Address node{};  ///< kNode.

  friend bool operator==(const FaultTarget&, const FaultTarget&) = default;
};

/// Throws Error(kInvalidInput) that names what is out of range.
void check_faults(const FaultSettings& faults);

/// As check_faults(), for a coordinator, which has no results to spoil and no tasks to slow down.
void check_coordinator_faults(const FaultSettings& faults);

inline constexpr std::array<std::string_view, 3> kFaultPresets = {"low", "mid", "high"};
/// What one of them sets. Throws Error(kInvalidInput) for another name.
[[nodiscard]] FaultSettings fault_preset(std::string_view name);

}  // namespace gradmill
