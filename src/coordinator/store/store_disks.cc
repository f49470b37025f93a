#include "coordinator/store/store_disks.h"

#include <fcntl.h>
#include <unistd.h>

#include <fmt/core.h>
#include <sys/stat.h>

namespace gradmill::coordinator::storage {
namespace {

constexpr const char* kBallastFile = "/gradmill.ballast";

/// Enough for the write-ahead log to reach its automatic checkpoint, and for that checkpoint.
std::uint64_t ballast_bytes(const DiskSpace& space) {
  return std::min(std::uint64_t{8} << 20U, space.reserve() / 2);
}

void require_space(const std::string& directory, std::uint64_t bytes, Reserve reserve) {
  const std::optional<DiskSpace> space = disk_space(directory);
  if (!space) {
    return;
  }
  const std::uint64_t needed =
      bytes + (reserve == Reserve::kLeave ? space->reserve() : ballast_bytes(*space) / 2);
  if (space->available < needed) {
    // Without the current free space, the message stays the same for waiting clients.
    const std::string message = fmt::format(
        "the coordinator is out of disk space (it keeps {} MiB in reserve); run gradmill gc, or "
        "delete files, jobs or models",
        space->reserve() >> 20U);
    throw OutOfDiskSpace(Error(ErrorCode::kFailed, message, directory + ": " + message));
  }
}

}  // namespace

std::shared_ptr<void> StoreDisks::claim(Bytes bytes, Reserve reserve) {
  const Bytes total{claimed_database_ += bytes.database, claimed_objects_ += bytes.objects};
  std::shared_ptr<void> claimed(this, [bytes](StoreDisks* self) {
    self->claimed_database_ -= bytes.database;
    self->claimed_objects_ -= bytes.objects;
  });
  require_space(database_directory_, total.database, reserve);
  require_space(object_directory_, total.objects, reserve);
  return claimed;
}

std::map<std::string, DiskSpace> StoreDisks::measure() const {
  std::map<std::string, DiskSpace> volumes;
  if (const auto space = disk_space(database_directory_)) {
    volumes["database"] = *space;
  }
  if (const auto space = disk_space(object_directory_)) {
    volumes["blobs"] = *space;
  }
  return volumes;
}

void release_ballast_if_full(const std::string& directory) {
  if (const auto space = disk_space(directory); space && space->available < ballast_bytes(*space)) {
    ::unlink((directory + kBallastFile).c_str());
  }
}

void adjust_ballast(const std::string& directory) {
  const std::string path = directory + kBallastFile;
  if (struct stat status{}; ::lstat(path.c_str(), &status) == 0 && status.st_blocks > 0) {
    release_ballast_if_full(directory);
  } else if (const auto space = disk_space(directory);
             space && space->fits(ballast_bytes(*space))) {
    // The file's length stays 0, so tools that copy the directory do not copy its blocks.
    const Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
    ::fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(ballast_bytes(*space)));
  }
}

}  // namespace gradmill::coordinator::storage
