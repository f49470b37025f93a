// The CPU limits of this process.
#pragma once

#include <filesystem>
#include <optional>

namespace gradmill {

/// Returns the number of processors allowed by the CPU affinity and cgroup quotas; at least 1.
[[nodiscard]] int usable_processors();

/// Returns the tightest CPU quota of the cgroup `root`/`group` and its ancestors, rounded up to
/// whole processors, or nullopt if there is none. Supports cgroup v1 and v2.
[[nodiscard]] std::optional<int> processor_quota(const std::filesystem::path& root,
                                                 std::filesystem::path group);

}  // namespace gradmill
