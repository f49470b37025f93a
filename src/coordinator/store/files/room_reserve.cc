#include "coordinator/store/files/room_reserve.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>

#include <sys/stat.h>

#include "coordinator/store/files/file_identity.h"

namespace gradmill::coordinator {
namespace {

// So much room may be left beside a reserve that could not be filled.
constexpr std::uint64_t kStep = std::uint64_t{64} << 10U;

}  // namespace

std::optional<Shortage> find_shortage(const std::map<std::string, std::uint64_t>& bytes_by_folder,
                                      std::uint64_t spare) {
  std::map<dev_t, Shortage> disks;
  for (const auto& [folder, bytes] : bytes_by_folder) {
    std::error_code failure;
    const std::uintmax_t available = std::filesystem::space(folder, failure).available;
    if (struct stat status{}; !failure && ::stat(folder.c_str(), &status) == 0) {
      disks.try_emplace(status.st_dev, Shortage{spare, available}).first->second.needed += bytes;
    }
  }
  for (const auto& [device, disk] : disks) {
    if (disk.available < disk.needed) {
      return disk;
    }
  }
  return std::nullopt;
}

bool is_no_room(const std::error_code& code) {
  return code == std::errc::no_space_on_device || code == std::errc::file_too_large ||
         code == std::error_code(EDQUOT, std::generic_category());
}

bool is_reserve_file(const std::string& path) {
  std::error_code failure;
  if (!is_real_file(path) || std::filesystem::file_size(path, failure) > RoomReserve::kBytes) {
    return false;
  }
  std::string content(RoomReserve::kBytes, '\0');
  std::ifstream(path, std::ios::binary)
      .read(content.data(), static_cast<std::streamsize>(content.size()));
  // All bytes are zero if the first is, and each equals the next; that is one fast comparison.
  return content.front() == 0 && content.starts_with(std::string_view(content).substr(1));
}

RoomReserve::RoomReserve(const std::string& path) {
  try {
    if (!is_there(path) || is_reserve_file(path)) {
      fd_ = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    }
  } catch (const std::system_error&) {  // All goes on without a reserve.
  }
  struct stat status {};
  if (fd_ >= 0 && ::fstat(fd_, &status) == 0) {
    bytes_ = static_cast<std::uint64_t>(status.st_size);
  }
}

RoomReserve::~RoomReserve() {
  if (fd_ >= 0) {
    ::close(fd_);
  }
}

void RoomReserve::keep_also(const std::string& path) {
  struct stat own {};
  struct stat other {};
  if (!others_.contains(path) && ::fstat(fd_, &own) == 0 &&
      ::stat(std::filesystem::path(path).parent_path().c_str(), &other) == 0 &&
      own.st_dev != other.st_dev) {
    others_.emplace(path, std::make_unique<RoomReserve>(path));
  }
}

void RoomReserve::grow() {
  grow_file();
  for (const auto& [path, other] : others_) {
    other->grow_file();
  }
}

bool RoomReserve::shrink(std::uint64_t kept) {
  bool has_shrunk = shrink_file(kept);
  for (const auto& [path, other] : others_) {
    has_shrunk = other->shrink_file(kept) || has_shrunk;
  }
  return has_shrunk;
}

void RoomReserve::grow_file() {
  while (fd_ >= 0 && bytes_ < kBytes) {
    const std::uint64_t more = std::min(kStep, kBytes - bytes_);
    if (::posix_fallocate(fd_, static_cast<off_t>(bytes_), static_cast<off_t>(more)) != 0) {
      // Part of a step may have been taken.
      static_cast<void>(::ftruncate(fd_, static_cast<off_t>(bytes_)) == 0);
      return;
    }
    bytes_ += more;
  }
}

bool RoomReserve::shrink_file(std::uint64_t kept) {
  if (fd_ < 0 || bytes_ <= kept || ::ftruncate(fd_, static_cast<off_t>(kept)) != 0) {
    return false;
  }
  bytes_ = kept;
  return true;
}

}  // namespace gradmill::coordinator
