// Opens a coordinator's durable state: an SQL database and a blob store.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "coordinator/ports/account_store.h"
#include "coordinator/ports/credential_store.h"
#include "coordinator/ports/file_store.h"
#include "coordinator/ports/job_store.h"

namespace gradmill::coordinator {

/// Where the state is kept.
struct StoreLocation {
  std::string state_directory;  ///< Holds the default database and blobs; unused if both are set.
  std::string database{};       ///< A `postgresql://` URL; empty selects SQLite.
  std::string blobs{};          ///< A directory or an `s3://` URL; empty selects the default.
  /// The URLs of the SeaweedFS cluster behind `blobs`, for locating files. Both or neither are set.
  std::string seaweedfs_filer{};
  std::string seaweedfs_master{};
};

/// How long a leader's lease lasts after it was acquired or renewed.
inline constexpr std::chrono::milliseconds kLeaseDuration{3000};

/// The outcome of an attempt to become the leader.
struct Election {
  bool won = false;
  std::string leader;  ///< The leader's HOST:PORT.
};

/// The durable state of one cluster, and the lease that decides which coordinator may change it.
///
/// Every write checks the lease's epoch in its own transaction, so a deposed leader changes
/// nothing. Thread-safe. Methods throw Error(kUnavailable) while the database is unreachable.
class Store {
 public:
  virtual ~Store() = default;

  /// Takes the lease if it is free or has expired, and increments the epoch. With SQLite, a file
  /// lock replaces the lease: the call wins, or throws Error(kInvalidInput) if the lock is held.
  [[nodiscard]] virtual Election try_acquire_lease(const std::string& address) = 0;
  /// Extends the lease. Returns false if another coordinator has taken it. Does nothing with
  /// SQLite.
  [[nodiscard]] virtual bool renew_lease() = 0;
  /// Lets a standby take over without waiting for the lease to expire.
  virtual void release_lease() = 0;

  /// Atomically replaces the cluster's CA, which is empty at first, by the result of `update`, and
  /// returns that result. Needs no lease.
  [[nodiscard]] virtual std::string update_authority(
      const std::function<std::string(const std::string&)>& update) = 0;

  // The stores below require the lease, and must not outlive this object.

  /// `keep_jobs` is the value of --keep-jobs, or 0 if it was not given.
  [[nodiscard]] virtual std::unique_ptr<JobStore> jobs(std::uint32_t keep_jobs) = 0;
  [[nodiscard]] virtual std::unique_ptr<AccountStore> accounts() = 0;
  [[nodiscard]] virtual std::unique_ptr<AuditStore> audit() = 0;
  [[nodiscard]] virtual std::unique_ptr<CredentialStore> credentials() = 0;
  [[nodiscard]] virtual std::unique_ptr<FileStore> files() = 0;
};

/// Opens the store, creating it or migrating its schema as needed. Throws Error(kInvalidInput), and
/// changes nothing, if it is unreachable, corrupt, foreign, or of an unsupported version.
[[nodiscard]] std::unique_ptr<Store> open_store(const StoreLocation& location);

}  // namespace gradmill::coordinator
