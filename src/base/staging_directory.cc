#include "base/staging_directory.h"

#include <cerrno>
#include <cstdlib>
#include <mutex>
#include <set>
#include <string>
#include <system_error>

#include "base/error.h"

namespace gradmill {
namespace {

struct LiveDirectories {
  std::mutex mutex;
  std::set<std::filesystem::path> paths;  // guarded by mutex
};

/// It is never destroyed, because detached threads may outlive static objects.
LiveDirectories& live_directories() {
  static auto* const live = new LiveDirectories;
  return *live;
}

}  // namespace

StagingDirectory::StagingDirectory() {
  std::error_code failure;
  std::string path = std::filesystem::temp_directory_path(failure) / "gradmill-XXXXXX";
  if (!failure && ::mkdtemp(path.data()) == nullptr) {
    failure = {errno, std::generic_category()};
  }
  if (failure) {
    throw Error(
        failure == std::errc::no_space_on_device ? ErrorCode::kFailed : ErrorCode::kInvalidInput,
        "the temporary directory (TMPDIR): cannot be written: " + failure.message());
  }
  path_ = path;
  const std::lock_guard lock(live_directories().mutex);
  live_directories().paths.insert(path_);
}

StagingDirectory::~StagingDirectory() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
  const std::lock_guard lock(live_directories().mutex);
  live_directories().paths.erase(path_);
}

void StagingDirectory::remove_all() {
  const std::lock_guard lock(live_directories().mutex);
  for (const std::filesystem::path& path : live_directories().paths) {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
}

}  // namespace gradmill
