// Lets string matchers check diagnostics.
#pragma once

#include <string>
#include <vector>

#include "base/diagnostic.h"

namespace gradmill {

/// Returns the lines that the command line prints.
inline std::vector<std::string> lines_for(const Diagnostics& diagnostics) {
  std::vector<std::string> lines;
  for (const Diagnostic& diagnostic : diagnostics) {
    lines.push_back(diagnostic.text());
  }
  return lines;
}

}  // namespace gradmill
