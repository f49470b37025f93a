// Which jobs the coordinator forgets.
#pragma once

#include <chrono>
#include <cstdint>

namespace gradmill {

/// Which ended jobs stay: about `jobs` of them, and those younger than `age`.
struct Retention {
  std::uint32_t jobs = 200;
  std::chrono::milliseconds age{0};
};

}  // namespace gradmill
