#include "coordinator/scheduler/action.h"

#include <array>
#include <cstddef>
#include <string_view>

namespace gradmill::coordinator {

std::string_view name_of(AttemptStatus status) {
  static constexpr std::array kNames = {"done",
                                        "yielded",
                                        "diverged",
                                        "refused",
                                        "busy",
                                        "cancelled",
                                        "not_found",
                                        "connection_lost",
                                        "invalid_result",
                                        "node_error",
                                        "worker_fault",
                                        "too_large",
                                        "unavailable",
                                        "bad_object",
                                        "input_lost"};
  static_assert(kNames.size() == static_cast<std::size_t>(AttemptStatus::kInputLost) + 1);
  return kNames.at(static_cast<std::size_t>(status));
}

}  // namespace gradmill::coordinator
