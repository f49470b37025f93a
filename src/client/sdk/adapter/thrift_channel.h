// The Thrift implementation of CallChannel.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/address.h"
#include "base/tls_files.h"
#include "client/sdk/link/call_channel.h"

namespace gradmill::client {

/// Creates a channel to the coordinator at `address`. The channel connects on its first call.
///
/// If `tls` is set, the connection uses TLS and the coordinator's certificate must carry one of
/// `names`. Throws Error(kInvalidInput) if the TLS files cannot be loaded.
[[nodiscard]] std::unique_ptr<CallChannel> make_thrift_channel(
    const Address& address,
    const std::optional<TlsFiles>& tls,
    const std::vector<std::string>& names);

/// Creates a channel to the leader among `coordinators`. Without `tls`, it uses and renews the
/// certificate from `gradmill login` if that login is for this cluster; see login_tls().
///
/// With `own_cluster_only`, each connection without TLS fails with Error(kUnreachable) unless it
/// reaches a running `gradmill up` of this account. Another server receives only the handshake.
[[nodiscard]] std::unique_ptr<CallChannel> make_cluster_channel(
    const std::vector<Address>& coordinators,
    const std::optional<TlsFiles>& tls,
    const std::vector<std::string>& names,
    bool own_cluster_only);

}  // namespace gradmill::client
