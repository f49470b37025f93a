// Converts retention rules to and from Thrift.
#pragma once

#include <optional>

#include <wire/coordinator_types.h>

#include "protocol/retention.h"

namespace gradmill::wire {

/// Without a rule, the coordinator applies its own.
[[nodiscard]] CollectGarbageRequest to_wire(bool dry_run,
                                            const std::optional<gradmill::Retention>& rule);
/// Throws Error(kInvalidInput) naming an invalid field. A rule must have both limits or neither.
[[nodiscard]] std::optional<gradmill::Retention> retention_from(
    const CollectGarbageRequest& request);

}  // namespace gradmill::wire
