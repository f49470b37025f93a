// A temporary directory for local copies of remote files.
#pragma once

#include <filesystem>

namespace gradmill {

/// A private directory in TMPDIR, which the destructor deletes with its contents.
class StagingDirectory {
 public:
  /// Throws Error(kFailed) if the disk is full, and otherwise Error(kInvalidInput).
  StagingDirectory();
  StagingDirectory(const StagingDirectory&) = delete;
  StagingDirectory& operator=(const StagingDirectory&) = delete;
  ~StagingDirectory();

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

  /// Deletes the directories of all objects, before an exit without destructors. Thread-safe.
  static void remove_all();

 private:
  std::filesystem::path path_;
};

}  // namespace gradmill
