// Jobs whose folders people have moved into the state folder, or put back.
#pragma once

#include <chrono>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/store/job_files.h"

namespace gradmill::coordinator {

/// A job with a sound definition that the store does not have.
struct StrayJob {
  std::string folder;  ///< Its name.
  std::vector<BlobRef> blobs;
};

/// Finds them, and reads each definition once: there may be thousands, and large ones. Thread-safe.
class StrayJobs {
 public:
  using Clock = std::chrono::steady_clock;
  using List = std::vector<std::shared_ptr<const StrayJob>>;

  /// `paths` must outlive it.
  explicit StrayJobs(const StatePaths& paths) : paths_(paths) {}

  /// All but those in the folders called `stored`. Nothing if some are unread at `deadline`; each
  /// call reads one at least. Throws std::system_error.
  [[nodiscard]] std::optional<List> find(const std::set<std::string>& stored,
                                         Clock::time_point deadline = Clock::time_point::max());

 private:
  struct Known {
    std::filesystem::file_time_type written;  // Of the definition, which may be half copied.
    std::shared_ptr<const StrayJob> job;      // Null: there is none.
  };

  [[nodiscard]] std::optional<Known> recall(const std::string& name);
  [[nodiscard]] std::shared_ptr<const StrayJob> read(const std::string& name) const;

  const StatePaths& paths_;
  std::mutex mutex_;
  std::map<std::string, Known> known_;  // by name of the folder; guarded by mutex_
};

}  // namespace gradmill::coordinator
