// Concurrent reads and fenced writes.
#pragma once

#include <atomic>
#include <cstdint>

#include "coordinator/store/sql/connection_pool.h"

namespace gradmill::coordinator::storage {

/// A coordinator's connections to its database. Reads never wait for writes. Thread-safe.
class Database {
 public:
  /// `before_write` runs before each begin_write(), on one thread at a time.
  Database(const SqlConnector& connect, std::function<void()> before_write)
      : before_write_(std::move(before_write)), writer_(connect, 1), readers_(connect, kReaders) {}

  /// Returns a connection for reading, outside a transaction.
  [[nodiscard]] PooledConnection reader() { return readers_.acquire(); }
  /// Returns a connection in a write transaction, which the caller commits. Throws
  /// Error(kUnavailable) unless the stored epoch is epoch().
  [[nodiscard]] PooledConnection begin_write();
  /// Returns the writing connection without a transaction or a fence, for set-up and maintenance.
  [[nodiscard]] PooledConnection unfenced_writer() { return writer_.acquire(); }

  /// Returns the epoch in which this process became the leader, or 0.
  [[nodiscard]] std::uint64_t epoch() const { return epoch_; }
  void set_epoch(std::uint64_t epoch) { epoch_ = epoch; }

 private:
  static constexpr std::uint64_t kReaders = 4;

  const std::function<void()> before_write_;
  ConnectionPool writer_;
  ConnectionPool readers_;
  std::atomic<std::uint64_t> epoch_ = 0;
};

}  // namespace gradmill::coordinator::storage
