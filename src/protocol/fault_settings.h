// Fault injection settings.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string_view>

#include "base/address.h"

namespace gradmill {

/// The upper limits that check_faults() enforces.
inline constexpr std::chrono::milliseconds kFaultDelayMax{60'000};
inline constexpr double kFaultSlowMax = 1000;
inline constexpr std::uint64_t kCrashAfterMax = 1'000'000'000;

/// The faults of one process. They affect task calls at a node, and client calls at a coordinator.
/// The drop rates also apply to a node's heartbeats.
struct FaultSettings {
  double drop_requests = 0;            ///< The fraction of calls that are not executed.
  double drop_replies = 0;             ///< The fraction of responses that are dropped.
  std::chrono::milliseconds delay{0};  ///< Before each call is executed.
  double corrupt = 0;                  ///< Nodes only: the fraction of corrupted results.
  double slow = 1;                     ///< Nodes only: the slowdown factor of tasks.
  std::uint64_t crash_after = 0;       ///< Crash at the n-th task or call; 0 means never.

  friend bool operator==(const FaultSettings&, const FaultSettings&) = default;
};

/// The processes to which settings apply.
enum class FaultScope { kNode, kAllNodes, kCoordinator };

struct FaultTarget {
  FaultScope scope = FaultScope::kAllNodes;
  Address node{};  ///< Only for kNode.

  friend bool operator==(const FaultTarget&, const FaultTarget&) = default;
};

/// Throws Error(kInvalidInput) if a setting is out of range.
void check_faults(const FaultSettings& faults);

/// Like check_faults(), but also rejects the settings that apply only to nodes.
void check_coordinator_faults(const FaultSettings& faults);

inline constexpr std::array<std::string_view, 3> kFaultPresets = {"low", "mid", "high"};
/// Returns a preset's settings. Throws Error(kInvalidInput) for an unknown name.
[[nodiscard]] FaultSettings fault_preset(std::string_view name);

}  // namespace gradmill
