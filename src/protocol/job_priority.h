// How jobs share the cluster. These settings do not affect results.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace gradmill {

constexpr std::int32_t kPriorityMax = 100;  ///< The lowest priority is its negative.
constexpr std::uint32_t kWeightMax = 1000;

struct JobPriority {
  std::int32_t level = 0;    ///< Jobs with a higher level get slots first.
  std::uint32_t weight = 1;  ///< The relative share within a level; at least 1.

  friend bool operator==(const JobPriority&, const JobPriority&) = default;
};

/// Returns whether the level and the weight are in range.
[[nodiscard]] constexpr bool is_valid(const JobPriority& priority) {
  return priority.level >= -kPriorityMax && priority.level <= kPriorityMax &&
         priority.weight >= 1 && priority.weight <= kWeightMax;
}

/// How nodes are assigned to jobs.
enum class SchedulingMode {
  kGlobal,  ///< Jobs share the slots of all nodes.
  kLocal,   ///< The nodes are partitioned among the jobs.
};

[[nodiscard]] constexpr std::string_view name_of(SchedulingMode mode) {
  return mode == SchedulingMode::kLocal ? "local" : "global";
}
/// Parses the name of a mode.
[[nodiscard]] constexpr std::optional<SchedulingMode> scheduling_mode(std::string_view name) {
  for (const SchedulingMode mode : {SchedulingMode::kGlobal, SchedulingMode::kLocal}) {
    if (name == name_of(mode)) {
      return mode;
    }
  }
  return std::nullopt;
}

}  // namespace gradmill
