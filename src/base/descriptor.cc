#include "base/descriptor.h"

#include <filesystem>
#include <string>

namespace gradmill {

std::vector<int> inheritable_descriptors() {
  std::vector<int> descriptors;
  std::error_code failure;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", failure)) {
    if (const int fd = std::stoi(entry.path().filename());
        fd > STDERR_FILENO && ::fcntl(fd, F_GETFD) == 0) {
      descriptors.push_back(fd);
    }
  }
  return descriptors;
}

}  // namespace gradmill
