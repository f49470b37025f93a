// Converts fault settings to and from Thrift. Decoding throws Error(kInvalidInput) naming the
// field.
#pragma once

#include <wire/coordinator_types.h>

#include "protocol/fault_settings.h"

namespace gradmill::wire {

[[nodiscard]] FaultSettings to_wire(const gradmill::FaultSettings& faults);
[[nodiscard]] gradmill::FaultSettings faults_from(const FaultSettings& faults);

/// Validates the fault state that a node reports.
void check_fault_state(const FaultState& state);

[[nodiscard]] SetFaultsRequest to_wire(const gradmill::FaultTarget& target,
                                       const gradmill::FaultSettings& faults);
/// Returns the servers that the request applies to.
[[nodiscard]] gradmill::FaultTarget fault_target_from(const SetFaultsRequest& request);

}  // namespace gradmill::wire
