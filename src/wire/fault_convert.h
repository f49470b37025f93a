// Injected faults between the generated Thrift types and our own.
#pragma once

#include <wire/coordinator_types.h>

#include "protocol/fault_settings.h"

namespace gradmill::wire {

/// The from_ functions throw Error(kInvalidInput) that names the field.
[[nodiscard]] FaultSettings to_wire(const gradmill::FaultSettings& faults);
[[nodiscard]] gradmill::FaultSettings faults_from(const FaultSettings& faults);

/// Throws as they do, for what a node says of its faults.
void check_fault_state(const FaultState& state);

[[nodiscard]] SetFaultsRequest to_wire(const gradmill::FaultTarget& target,
                                       const gradmill::FaultSettings& faults);
/// Whose faults the request is about.
[[nodiscard]] gradmill::FaultTarget fault_target_from(const SetFaultsRequest& request);

}  // namespace gradmill::wire
