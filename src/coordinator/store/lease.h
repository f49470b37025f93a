// Leader election.
#pragma once

#include <memory>
#include <string>

#include "coordinator/store/sql/database.h"
#include "coordinator/store/store.h"

namespace gradmill::coordinator::storage {

/// The right to write to a database. See Store for the meaning of the methods. Thread-safe.
class Lease {
 public:
  virtual ~Lease() = default;
  /// On success, sets the database's epoch; no write of an earlier epoch can commit afterwards.
  [[nodiscard]] virtual Election try_acquire(const std::string& address) = 0;
  [[nodiscard]] virtual bool renew() = 0;
  virtual void release() = 0;
};

/// Returns a lease that is held by locking the state directory of an SQLite database.
[[nodiscard]] std::unique_ptr<Lease> make_file_lease(Database& database,
                                                     const std::string& state_directory);

/// Returns a lease that expires by the clock of the PostgreSQL server at `url`.
[[nodiscard]] std::unique_ptr<Lease> make_postgresql_lease(Database& database,
                                                           const std::string& url);

}  // namespace gradmill::coordinator::storage
