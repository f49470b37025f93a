// Converts job states and commands to and from Thrift.
#pragma once

#include <wire/coordinator_types.h>

#include "protocol/job_status.h"

namespace gradmill::wire {

[[nodiscard]] JobState::type to_wire(gradmill::JobState state);
[[nodiscard]] constexpr bool has_ended(JobState::type state) {
  return state >= JobState::SUCCEEDED;
}

[[nodiscard]] JobCommand::type to_wire(gradmill::JobCommand command);
/// Throws Error(kInvalidInput) that names the field.
[[nodiscard]] gradmill::JobCommand command_from(JobCommand::type command);

}  // namespace gradmill::wire
