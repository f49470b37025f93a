#include "support/paths.h"

namespace gradmill {

std::string source_path(std::string_view relative) {
  return std::string(GRADMILL_SOURCE_DIR "/").append(relative);
}

std::string build_path(std::string_view relative) {
  return std::string(GRADMILL_BUILD_DIR "/").append(relative);
}

}  // namespace gradmill
