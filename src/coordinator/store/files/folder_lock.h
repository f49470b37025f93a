// One process a state folder.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/descriptor.h"
#include "coordinator/store/files/file_identity.h"

namespace gradmill::coordinator {

/// Makes the folder if there is none. Throws Error(kInvalidInput) with one line that names the
/// folder, what is wrong with it and what to do, unless it is one of this user's, who may write to
/// it.
void enter_folder(const std::string& folder);

/// Whether the file is one that locks a folder, and not somebody's own of that name.
[[nodiscard]] bool is_lock_file(const std::string& path);

/// Holds a state folder, for as long as it lives, against all other processes of this machine.
class FolderLock {
 public:
  /// `holder` is what another process is told of this one, next to its process id. Throws as
  /// enter_folder() does.
  FolderLock(const std::string& folder, const std::string& holder);
  FolderLock(const FolderLock&) = delete;
  FolderLock& operator=(const FolderLock&) = delete;
  ~FolderLock();

  /// Holds those of these folders in it that are there: each may be a disk, which must not serve
  /// two state folders, nor be unmounted for being idle. Throws Error(kInvalidInput) if another has
  /// one.
  void hold_also(const std::vector<std::string>& names);

  /// Whether the folder that was locked is still the one of that name.
  [[nodiscard]] bool is_in_place() const;

 private:
  std::string folder_;
  std::vector<Descriptor> held_;
  std::string file_;
  int fd_ = -1;
};

/// For what writes by name into a state folder that a FolderLock of this process holds: the name
/// may come to stand for the folder of another coordinator. Thread-safe.
class HeldFolder {
 public:
  explicit HeldFolder(const std::string& folder);

  /// Throws Error(kFailed) unless the name still stands for the folder that is held.
  void require_in_place() const;

 private:
  std::string lock_file_;
  std::optional<FileIdentity> lock_;  // No other file gets it, since the FolderLock keeps it open.
};

}  // namespace gradmill::coordinator
