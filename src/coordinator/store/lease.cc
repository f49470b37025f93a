#include "coordinator/store/lease.h"

#include "coordinator/store/sql/postgresql.h"
#include "coordinator/store/state_directory.h"

namespace gradmill::coordinator::storage {
namespace {

class FileLease final : public Lease {
 public:
  FileLease(Database& database, const std::string& path) : database_(database), directory_(path) {}

  [[nodiscard]] Election try_acquire(const std::string& address) override {
    Descriptor lock = directory_.lock(address);
    const PooledConnection connection = database_.unfenced_writer();
    const SqlRow row =
        connection->query_row("UPDATE gradmill SET epoch = epoch + 1 RETURNING epoch");
    database_.set_epoch(row[0].integer<std::uint64_t>());
    lock_ = std::move(lock);
    return {.won = true, .leader = address};
  }

  [[nodiscard]] bool renew() override { return true; }

  void release() override {
    const PooledConnection connection = database_.unfenced_writer();
    database_.set_epoch(0);
    lock_.close();
  }

 private:
  Database& database_;
  const StateDirectory directory_;
  Descriptor lock_;  // Guarded by holding the writing connection.
};

/// Each change is one statement on a dedicated connection, and write transactions do not lock the
/// lease row. So neither a long commit nor a frozen client can delay a renewal or a takeover.
class PostgresqlLease final : public Lease {
 public:
  PostgresqlLease(Database& database, const std::string& url)
      : database_(database), pool_(postgresql_connector(url, kTimeout), 1) {}

  [[nodiscard]] Election try_acquire(const std::string& address) override {
    const PooledConnection connection = pool_.acquire();
    const SqlRows won = connection->query(
        "UPDATE gradmill SET epoch = epoch + 1, leader = $1, lease_expires_ms = $2 + " + now_ms() +
            " WHERE lease_expires_ms < " + now_ms() + " RETURNING epoch",
        {address, kLeaseDuration.count()});
    if (won.empty()) {
      return {.won = false,
              .leader = connection->query_row("SELECT leader FROM gradmill")[0].string()};
    }
    database_.set_epoch(won[0][0].integer<std::uint64_t>());
    // The previous leader may be in a transaction that has passed the fence. End that transaction,
    // and wait for its outcome by taking the write lock.
    terminate_writer(*connection);
    database_.begin_write()->commit();
    return {.won = true, .leader = address};
  }

  [[nodiscard]] bool renew() override {
    // A renewal does not wait for the server's disk: losing it only makes the lease expire sooner.
    const SqlRows renewed =
        pool_.acquire()->query("UPDATE gradmill SET lease_expires_ms = $1 + " + now_ms() +
                                   " WHERE epoch = $2 AND lease_expires_ms > 0"
                                   " RETURNING set_config('synchronous_commit', 'off', true)",
                               {kLeaseDuration.count(), database_.epoch()});
    return !renewed.empty();
  }

  void release() override {
    const std::uint64_t epoch = database_.epoch();
    database_.set_epoch(0);
    pool_.acquire()->query("UPDATE gradmill SET lease_expires_ms = 0 WHERE epoch = $1", {epoch});
  }

 private:
  static constexpr std::chrono::seconds kTimeout{2};

  /// Returns an SQL expression for the server's time.
  static std::string now_ms() { return "(extract(epoch FROM clock_timestamp()) * 1000)::bigint"; }

  Database& database_;
  ConnectionPool pool_;
};

}  // namespace

std::unique_ptr<Lease> make_file_lease(Database& database, const std::string& state_directory) {
  return std::make_unique<FileLease>(database, state_directory);
}

std::unique_ptr<Lease> make_postgresql_lease(Database& database, const std::string& url) {
  return std::make_unique<PostgresqlLease>(database, url);
}

}  // namespace gradmill::coordinator::storage
