// Subsampling of sweeps over seeds, corruptions or crash points.
#pragma once

#include <algorithm>
#include <cstdlib>

namespace gradmill {

/// Returns the step between tested cases: GRADMILL_TEST_STRIDE, or 1. Only the suite `faults`
/// runs every case, so list each caller under SWEEPS in its CMakeLists.txt.
[[nodiscard]] inline unsigned sweep_stride() {
  const char* const text = std::getenv("GRADMILL_TEST_STRIDE");  // NOLINT(concurrency-mt-unsafe)
  return static_cast<unsigned>(text == nullptr ? 1 : std::max(1, std::atoi(text)));
}

}  // namespace gradmill
