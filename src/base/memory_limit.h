// The memory that this process may use.
#pragma once

#include <cstdint>
#include <filesystem>

namespace gradmill {

/// Returns the bytes of physical memory, or the limit of this process's cgroups if that is lower.
[[nodiscard]] std::uint64_t usable_memory();

/// Returns the tightest memory limit of the cgroup `root`/`group` and its ancestors in bytes, or
/// UINT64_MAX if there is none. Supports cgroup v1 and v2.
[[nodiscard]] std::uint64_t memory_limit(const std::filesystem::path& root,
                                         std::filesystem::path group);

}  // namespace gradmill
