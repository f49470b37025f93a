// Keeps enough space on the store's local disks that data can always be deleted.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/disk_space.h"

namespace gradmill::coordinator::storage {

/// Whether a write may use most of DiskSpace::reserve().
enum class Reserve { kLeave, kUse };

/// Admits bulk writes to the disks of the database and of the objects. Thread-safe.
class StoreDisks {
 public:
  /// The size of a write, by destination.
  struct Bytes {
    std::uint64_t database = 0;
    std::uint64_t objects = 0;
  };

  /// A directory is empty for PostgreSQL or S3, whose free space is unknown.
  StoreDisks(std::string database_directory, std::string object_directory)
      : database_directory_(std::move(database_directory)),
        object_directory_(std::move(object_directory)) {}

  /// Counts `bytes` as used until the result is destroyed, so that concurrent writes do not rely on
  /// the same free space. Throws OutOfDiskSpace if either disk would have too little left.
  [[nodiscard]] std::shared_ptr<void> claim(Bytes bytes, Reserve reserve);
  /// Returns the local ones of the volumes "database" and "blobs".
  [[nodiscard]] std::map<std::string, DiskSpace> measure() const;

 private:
  const std::string database_directory_;
  const std::string object_directory_;
  std::atomic<std::uint64_t> claimed_database_ = 0;
  std::atomic<std::uint64_t> claimed_objects_ = 0;
};

// Other programs do not respect the reserve. A ballast file next to the SQLite database therefore
// occupies the space for a few transactions. Both functions ignore errors.

/// Deletes the ballast if its disk is almost completely full.
void release_ballast_if_full(const std::string& directory);
/// Like release_ballast_if_full(), but also creates the ballast if there is space.
void adjust_ballast(const std::string& directory);

}  // namespace gradmill::coordinator::storage
