// Network traffic counters.
#pragma once

#include <atomic>
#include <cstdint>

namespace gradmill::rpc {

/// Counts the bytes exchanged with one peer, excluding TLS overhead. Several sockets may share an
/// instance. Thread-safe.
struct Traffic {
  std::atomic<std::uint64_t> sent = 0;
  std::atomic<std::uint64_t> received = 0;
};

}  // namespace gradmill::rpc
