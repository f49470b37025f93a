// Resolves the name or address by which a user refers to one node.
#pragma once

#include <span>
#include <string>

#include <wire/coordinator_types.h>

#include "base/address.h"
#include "base/error.h"

namespace gradmill::wire {

/// Parses HOST:PORT, or looks up a name in `nodes`, where members precede nodes that have left.
/// Throws Error(`if_unknown`) for an unknown name, and Error(kInvalidInput) if `node` is malformed
/// or ambiguous.
[[nodiscard]] Address node_address(std::span<const NodeStatus> nodes,
                                   const std::string& node,
                                   ErrorCode if_unknown);

}  // namespace gradmill::wire
