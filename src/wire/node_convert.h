// Converts membership to and from Thrift. Decoding throws Error(kInvalidInput) naming the field.
#pragma once

#include <string>

#include <wire/coordinator_types.h>

#include "protocol/node_status.h"

namespace gradmill::wire {

[[nodiscard]] NodeState::type to_wire(gradmill::NodeState state);
[[nodiscard]] NodeSource::type to_wire(gradmill::NodeSource source);

[[nodiscard]] JoinResponse to_wire(const gradmill::JoinResult& result);
[[nodiscard]] gradmill::JoinResult join_result_from(const JoinResponse& response);

/// Validates the incarnation that a node reports.
[[nodiscard]] std::string incarnation_from(const std::string& incarnation);

}  // namespace gradmill::wire
