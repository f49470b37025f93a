#include "coordinator/election/restart.h"

#include <cstdlib>
#include <sstream>
#include <utility>

#include "base/program/child_process.h"

namespace gradmill::coordinator {
namespace {

constexpr const char* kRestartVariable = "GRADMILL_RESTART_PORTS";

}  // namespace

void restart_as_standby(std::vector<std::string> arguments, BoundPorts ports) {
  arguments.insert(arguments.begin(), program::own_executable());
  program::replace_process(std::move(arguments),
                           {std::string(kRestartVariable) + "=" + std::to_string(ports.rpc) + " " +
                            std::to_string(ports.http)});
}

std::optional<BoundPorts> ports_before_restart() {
  const char* const value = std::getenv(kRestartVariable);  // NOLINT(concurrency-mt-unsafe)
  std::istringstream text(value == nullptr ? "" : value);
  ::unsetenv(kRestartVariable);  // NOLINT(concurrency-mt-unsafe)
  BoundPorts ports;
  return text >> ports.rpc >> ports.http ? std::optional(ports) : std::nullopt;
}

}  // namespace gradmill::coordinator
