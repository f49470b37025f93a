// The local side of a transfer. No class keeps a descriptor open, so there can be many instances.
//
// Errors name the file. They are kFailed if the disk is full or broken, otherwise kInvalidInput.
#pragma once

#include <cstdint>
#include <ctime>
#include <filesystem>
#include <span>
#include <string>
#include <string_view>

namespace gradmill::client {

/// A regular file that must not change while it is being read. Thread-safe.
class SourceFile {
 public:
  explicit SourceFile(std::string path);

  [[nodiscard]] std::uint64_t size() const { return size_; }
  /// Fills `buffer`, starting at `offset`. Throws Error(kFailed) if the file's size or modification
  /// time has changed since construction.
  void read(std::uint64_t offset, std::span<char> buffer) const;

 private:
  std::string path_;
  std::uint64_t size_ = 0;
  std::timespec modified_{};
};

/// A file that is written under a temporary name, and deleted unless it is committed.
class PartialFile {
 public:
  /// `path` must be absent or a regular file. Missing parent directories are created.
  explicit PartialFile(const std::string& path);
  PartialFile(const PartialFile&) = delete;
  PartialFile& operator=(const PartialFile&) = delete;
  ~PartialFile();

  /// Writes `data` at `offset`. Thread-safe.
  void write(std::uint64_t offset, std::string_view data) const;
  /// Atomically gives the file its name. Like cp, it does not wait for the disk.
  void commit();

 private:
  std::filesystem::path path_;
  std::filesystem::path temporary_;  // Empty after commit().
};

}  // namespace gradmill::client
