// How much of its machine a process may use.
#pragma once

#include <filesystem>
#include <optional>

namespace gradmill {

/// Processors that this process may keep busy, at least 1: those of its affinity, and no more than
/// the quota of its control groups allows.
[[nodiscard]] int usable_processors();

/// The processors that the control group `group` below `root` and those above it allow, rounded up;
/// nothing if they have no quota. Reads cpu.max, or cpu.cfs_quota_us of the first version.
[[nodiscard]] std::optional<int> processor_quota(const std::filesystem::path& root,
                                                 std::filesystem::path group);

}  // namespace gradmill
