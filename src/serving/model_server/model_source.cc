#include "serving/model_server/model_source.h"

#include <array>
#include <thread>

#include <sys/stat.h>

#include "model/exchange/model_format.h"

namespace gradmill::model_server {
namespace {

using FileStamp = std::array<std::int64_t, 4>;

/// Returns values that change with the content; zeros if there is no file.
FileStamp stamp_of(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) {
    return {};
  }
  return {static_cast<std::int64_t>(status.st_ino),
          status.st_size,
          status.st_ctim.tv_sec,
          status.st_ctim.tv_nsec};
}

}  // namespace

ModelSource watch_model_file(const std::string& path) {
  return [path, seen = std::optional<FileStamp>()]() mutable -> std::optional<ModelRevision> {
    constexpr std::chrono::milliseconds kQuietTime{100};
    const FileStamp stamp = stamp_of(path);
    if (stamp == seen) {
      return std::nullopt;
    }
    if (seen) {
      std::this_thread::sleep_for(kQuietTime);
      if (stamp_of(path) != stamp) {
        return std::nullopt;  // It is still being written.
      }
    }
    seen = stamp;
    return ModelRevision{exchange::read_model_snapshot(path), path};
  };
}

}  // namespace gradmill::model_server
