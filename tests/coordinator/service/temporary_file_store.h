// A file store for tests and benchmarks whose other stores are in memory.
#pragma once

#include <filesystem>
#include <memory>

#include "base/random_id.h"
#include "coordinator/store/store.h"

namespace gradmill::coordinator {

/// An SQLite file store in a temporary directory.
class TemporaryFileStore {
 public:
  TemporaryFileStore() {
    static_cast<void>(store_->try_acquire_lease("test:1"));
    files_ = store_->files();
  }
  ~TemporaryFileStore() {
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  [[nodiscard]] FileStore& get() const { return *files_; }

 private:
  const std::filesystem::path directory_ =
      std::filesystem::temp_directory_path() / ("gradmill-files-" + random_id(12));
  const std::unique_ptr<Store> store_ = open_store({directory_.string()});
  std::unique_ptr<FileStore> files_;
};

}  // namespace gradmill::coordinator
