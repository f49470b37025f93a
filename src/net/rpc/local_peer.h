// Identifies the operating system account at the other end of a local TCP connection.
#pragma once

#include <optional>

#include <sys/types.h>

namespace gradmill::rpc {

/// Returns the user id that owns the peer's end of the connected TCP socket `fd`.
///
/// This is the TCP counterpart of SO_PEERCRED; it queries the kernel with sock_diag(7). Returns
/// nullopt if the peer is on another machine or in another network namespace, if it has closed the
/// connection, or if the query fails. Thread-safe.
[[nodiscard]] std::optional<uid_t> local_peer_uid(int fd);

}  // namespace gradmill::rpc
