#include "job/planted.h"

#include <cstdlib>
#include <string>

namespace gradmill {

bool planted(std::string_view defect) {
  static const std::string kChosen = [] {
    const char* const name = std::getenv("GRADMILL_DEFECT");  // NOLINT(concurrency-mt-unsafe)
    return std::string(name == nullptr ? "" : name);
  }();
  return defect == kChosen;
}

}  // namespace gradmill
