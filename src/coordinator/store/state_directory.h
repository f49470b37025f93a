// The directory that holds the default database and blob store.
#pragma once

#include <string>

#include "base/descriptor.h"
#include "coordinator/store/sql/connection.h"

namespace gradmill::coordinator::storage {

/// The paths and checks of a state directory. Methods throw Error(kInvalidInput).
class StateDirectory {
 public:
  explicit StateDirectory(const std::string& path)
      : name_{"the state directory", path, "--state-dir"} {}

  [[nodiscard]] const DatabaseName& name() const { return name_; }
  [[nodiscard]] std::string database_path() const { return path("gradmill.db"); }
  [[nodiscard]] std::string blobs_path() const { return path("blobs"); }

  /// Creates the directory if it does not exist. Its parent must exist.
  void create() const;
  /// Throws if the directory exists but is another user's, read-only, foreign or of version 0.1.
  void check() const;
  /// Creates an empty database file if there is none.
  void create_database() const;
  /// Denies other users access to the directory and the database.
  void make_private() const;
  /// Locks the directory until the result is closed. `holder` is shown to competing processes.
  [[nodiscard]] Descriptor lock(const std::string& holder) const;

 private:
  [[nodiscard]] std::string path(const std::string& entry) const {
    return name_.location + "/" + entry;
  }
  void check_entries() const;

  DatabaseName name_;
};

/// Returns whether `path` exists and is accessible.
[[nodiscard]] bool path_exists(const std::string& path);
/// Makes a directory's entries durable. Returns false and sets errno on failure.
[[nodiscard]] bool sync_directory(const std::string& path);
/// Describes the current value of errno.
[[nodiscard]] std::string errno_message();

}  // namespace gradmill::coordinator::storage
