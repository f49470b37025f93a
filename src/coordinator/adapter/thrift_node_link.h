// NodeLink over Thrift.
#pragma once

#include <chrono>

#include "coordinator/ports/node_link.h"
#include "net/rpc/tls.h"

namespace gradmill::coordinator {

inline constexpr std::chrono::milliseconds kHeartbeatDeadlineMax{2000};

/// Link factories that share a memory budget for large messages.
struct NodeLinkFactories {
  NodeLinkFactory for_tasks;
  NodeLinkFactory for_predictions;  ///< Its links spin briefly, for lower latency.
};

/// Creates factories whose links send `fence` with each request. A heartbeat is missed if it takes
/// longer than `heartbeat_deadline`, including a reconnection.
[[nodiscard]] NodeLinkFactories make_thrift_node_links(
    const Fence& fence,
    std::chrono::milliseconds heartbeat_deadline = kHeartbeatDeadlineMax,
    const rpc::ClientTls& tls = {});

}  // namespace gradmill::coordinator
