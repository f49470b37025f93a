#include "coordinator/store/sql/connection_pool.h"

namespace gradmill::coordinator::storage {

PooledConnection ConnectionPool::acquire() {
  std::unique_ptr<SqlConnection> connection;
  {
    std::unique_lock lock(mutex_);
    released_.wait(lock, [this, ticket = next_ticket_++] { return ticket < admitted_; });
    if (!idle_.empty()) {
      connection = std::move(idle_.back());
      idle_.pop_back();
    }
  }
  try {
    if (connection == nullptr || !connection->recycle()) {
      connection = connect_();
    }
  } catch (...) {
    release(nullptr);
    throw;
  }
  return {connection.release(),
          [this](SqlConnection* used) { release(std::unique_ptr<SqlConnection>(used)); }};
}

void ConnectionPool::release(std::unique_ptr<SqlConnection> connection) {
  const bool is_reusable = connection != nullptr && connection->recycle();
  const std::lock_guard lock(mutex_);
  if (is_reusable) {
    idle_.push_back(std::move(connection));
  }
  ++admitted_;
  released_.notify_all();
}

}  // namespace gradmill::coordinator::storage
