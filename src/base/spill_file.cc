#include "base/spill_file.h"

#include <cstdlib>
#include <utility>

#include <sys/resource.h>

#include "base/disk_space.h"
#include "base/error.h"

namespace gradmill {

std::string temporary_directory() {
  const char* const directory = ::secure_getenv("TMPDIR");
  return directory == nullptr || *directory == '\0' ? "/var/tmp" : directory;
}

SpillFile::SpillFile()
    : file_(::open(temporary_directory().c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)) {
  if (rlimit limit{}; ::getrlimit(RLIMIT_FSIZE, &limit) == 0) {
    bytes_max_ = limit.rlim_cur;
  }
}

std::optional<std::uint64_t> SpillFile::append(std::string_view bytes) {
  // Most callers can use memory instead, so they stop before the store has to.
  if (const auto space = disk_space(file_);
      !space || !space->fits(bytes.size() + space->reserve())) {
    return std::nullopt;
  }
  const std::uint64_t offset = end_.fetch_add(bytes.size());
  const bool is_written =
      offset + bytes.size() <= bytes_max_ &&
      std::cmp_equal(::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset)),
                     bytes.size());
  return is_written ? std::optional(offset) : std::nullopt;
}

void SpillFile::read(std::uint64_t offset, std::span<char> to) const {
  if (!std::cmp_equal(::pread(file_.get(), to.data(), to.size(), static_cast<off_t>(offset)),
                      to.size())) {
    throw Error(ErrorCode::kFailed,
                "cannot read a temporary file; set TMPDIR to use another directory");
  }
}

}  // namespace gradmill
