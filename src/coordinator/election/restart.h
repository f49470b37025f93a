// Restarts a deposed leader as a standby.
//
// The scheduler state and caches of a deposed leader are stale, and its threads may be blocked in
// I/O. Replacing the process image discards them all and keeps the process id.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace gradmill::coordinator {

/// The ports that a coordinator has bound. They survive a restart even if port 0 was requested.
struct BoundPorts {
  std::uint16_t rpc = 0;
  std::uint16_t http = 0;  ///< 0 without --http.
};

/// Executes this program again with `arguments`. Throws Error(kFailed) if that is impossible.
[[noreturn]] void restart_as_standby(std::vector<std::string> arguments, BoundPorts ports);

/// Returns the ports passed to restart_as_standby(), or nullopt if this process was started
/// normally. Call it before other threads start.
[[nodiscard]] std::optional<BoundPorts> ports_before_restart();

}  // namespace gradmill::coordinator
