#include "base/environment.h"

#include <unistd.h>

#include <array>
#include <cstdlib>

namespace gradmill {

std::optional<std::string> environment_variable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

std::optional<std::string> xdg_directory(const char* variable, const char* fallback) {
  if (std::string directory = environment_variable(variable).value_or(""); !directory.empty()) {
    return directory;
  }
  const std::string home = environment_variable("HOME").value_or("");
  return home.empty() ? std::nullopt : std::optional(home + '/' + fallback);
}

std::string machine_name() {
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return name.data();
}

}  // namespace gradmill
