#include "worker/python.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <sstream>
#include <system_error>

namespace gradmill::worker {

std::string python_executable() {
  if (const char* const chosen = ::secure_getenv("GRADMILL_PYTHON");
      chosen != nullptr && *chosen != '\0') {
    return chosen;
  }
  const auto can_run = [](const std::filesystem::path& file) {
    return file.is_absolute() && ::access(file.c_str(), X_OK) == 0;
  };
  std::error_code ignored;
  const std::filesystem::path sibling =
      std::filesystem::read_symlink("/proc/self/exe", ignored).replace_filename("gradmill-python");
  if (can_run(sibling)) {
    return sibling;
  }
  const char* const path = ::secure_getenv("PATH");
  std::istringstream directories(path == nullptr ? "" : path);
  for (std::string directory; std::getline(directories, directory, ':');) {
    if (const auto file = std::filesystem::path(directory) / "python3"; can_run(file)) {
      return file;
    }
  }
  return "";
}

std::vector<std::string> python_command(const std::string& module) {
  const std::string python = python_executable();
  // -P keeps the working directory, which may hold untrusted files, off the module search path.
  return {python.empty() ? "python3" : python, "-P", "-m", module};
}

}  // namespace gradmill::worker
