// Converts the data of input monitoring to and from Thrift.
#pragma once

#include <wire/coordinator_types.h>

#include "protocol/input_statistics.h"

namespace gradmill::wire {

[[nodiscard]] InputCounts to_wire(const gradmill::InputCounts& counts);
/// Throws Error(kInvalidInput) if the counts are inconsistent.
[[nodiscard]] gradmill::InputCounts from_wire(const InputCounts& counts);

[[nodiscard]] InputStatistics to_wire(const gradmill::InputStatistics& statistics);

}  // namespace gradmill::wire
