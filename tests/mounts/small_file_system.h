// A small file system for disk-full tests.
#pragma once

#include <string>

namespace gradmill::mounts {

/// A private file system, mounted until destruction. An unprivileged process first enters new user
/// and mount namespaces, so the first instance must be created before any thread starts.
class SmallFileSystem {
 public:
  /// Creates the directory `path` and mounts a file system of `size`, such as "8m", on it.
  SmallFileSystem(std::string path, const std::string& size);
  SmallFileSystem(const SmallFileSystem&) = delete;
  SmallFileSystem& operator=(const SmallFileSystem&) = delete;
  ~SmallFileSystem();

  /// Returns false if the system does not permit the mount.
  [[nodiscard]] bool mounted() const { return mounted_; }
  /// Fills the file system, and frees that space again.
  void fill() const;
  void free_up_space() const;

 private:
  std::string path_;
  bool mounted_ = false;
};

}  // namespace gradmill::mounts
