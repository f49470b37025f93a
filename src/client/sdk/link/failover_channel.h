// Finds the leader among a cluster's coordinators.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/address.h"
#include "client/sdk/link/call_channel.h"

namespace gradmill::client {

/// Creates a channel to a single coordinator, without connecting yet.
using ChannelFactory = std::function<std::unique_ptr<CallChannel>(const Address&)>;

/// Creates a channel that sends each call to the leader.
///
/// The channel tries `coordinators` in order, and any leader that a standby names. A call that
/// finds no leader throws Error(kUnavailable) if some coordinator responded, and otherwise
/// Error(kUnreachable). Retrying is left to the caller.
[[nodiscard]] std::unique_ptr<CallChannel> make_failover_channel(
    const std::vector<Address>& coordinators, ChannelFactory make_channel);

}  // namespace gradmill::client
