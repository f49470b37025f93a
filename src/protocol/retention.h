// The retention policy for finished jobs.
#pragma once

#include <chrono>
#include <cstdint>

namespace gradmill {

/// Keeps about `jobs` finished jobs, plus those younger than `age`.
struct Retention {
  std::uint32_t jobs = 200;
  std::chrono::milliseconds age{0};
};

}  // namespace gradmill
