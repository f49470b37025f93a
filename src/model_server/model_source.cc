#include "model_server/model_source.h"

#include <array>

#include <sys/stat.h>

#include "model/exchange/model_format.h"

namespace gradmill::model_server {
namespace {

using FileStamp = std::array<std::int64_t, 4>;

/// Returns values that change with the content; zeros if there is no file.
FileStamp stamp_of(const std::string& path) {
  struct stat status {};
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
  return [path, seen = std::optional<FileStamp>()]() mutable {
    std::optional<ModelRevision> revision;
    // The loop discards a file that changed while it was being read.
    for (FileStamp stamp = stamp_of(path); stamp != seen; stamp = stamp_of(path)) {
      seen = stamp;
      revision = {exchange::read_model_snapshot(path), path};
    }
    return revision;
  };
}

}  // namespace gradmill::model_server
