// Converts the scheduling mode to and from Thrift.
#pragma once

#include <wire/coordinator_types.h>

#include "protocol/job_priority.h"

namespace gradmill::wire {

[[nodiscard]] SchedulingMode::type to_wire(gradmill::SchedulingMode mode);
/// Throws Error(kInvalidInput).
[[nodiscard]] gradmill::SchedulingMode scheduling_from(SchedulingMode::type mode);

}  // namespace gradmill::wire
