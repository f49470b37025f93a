// A bounded pool of database connections.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "coordinator/store/sql/connection.h"

namespace gradmill::coordinator::storage {

/// A borrowed connection. Destroying it rolls back any open transaction and returns it to its pool.
using PooledConnection = std::unique_ptr<SqlConnection, std::function<void(SqlConnection*)>>;

/// Opens connections on demand, replaces broken ones, and serves callers in order. Thread-safe.
class ConnectionPool {
 public:
  ConnectionPool(SqlConnector connect, std::uint64_t capacity)
      : connect_(std::move(connect)), admitted_(capacity) {}

  /// Borrows a connection, waiting while all are in use.
  [[nodiscard]] PooledConnection acquire();

 private:
  void release(std::unique_ptr<SqlConnection> connection);

  const SqlConnector connect_;
  std::mutex mutex_;
  std::condition_variable released_;
  std::uint64_t next_ticket_ = 0;
  std::uint64_t admitted_;  // Callers with a lower ticket may proceed.
  std::vector<std::unique_ptr<SqlConnection>> idle_;
};

}  // namespace gradmill::coordinator::storage
