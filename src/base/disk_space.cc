#include "base/disk_space.h"

#include <sys/statvfs.h>

namespace gradmill {
namespace {

std::optional<DiskSpace> measured_space(int result, const struct statvfs& disk) {
  if (result != 0 || disk.f_blocks == 0) {  // Some FUSE and memory file systems report no size.
    return std::nullopt;
  }
  return DiskSpace{disk.f_blocks * disk.f_frsize, disk.f_bavail * disk.f_frsize};
}

}  // namespace

std::optional<DiskSpace> disk_space(const std::string& path) {
  struct statvfs disk{};
  return measured_space(::statvfs(path.c_str(), &disk), disk);
}

std::optional<DiskSpace> disk_space(const Descriptor& file) {
  struct statvfs disk{};
  return measured_space(::fstatvfs(file.get(), &disk), disk);
}

}  // namespace gradmill
