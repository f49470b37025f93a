// How much of a sweep over seeds, damages or moments of failure a test tries.
#pragma once

#include <algorithm>
#include <cstdlib>

namespace gradmill {

/// Every such one. It is 1 unless GRADMILL_TEST_STRIDE says more, as it does in `scripts/test`
/// without --all.
[[nodiscard]] inline unsigned sweep_stride() {
  const char* const text = std::getenv("GRADMILL_TEST_STRIDE");  // NOLINT(concurrency-mt-unsafe)
  return static_cast<unsigned>(text == nullptr ? 1 : std::max(1, std::atoi(text)));
}

}  // namespace gradmill
