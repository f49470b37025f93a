// The retention policy for finished jobs.
#pragma once

#include <chrono>
#include <cstdint>

namespace gradmill {

/// Keeps `jobs` finished jobs, plus those younger than `age`. Jobs whose results are still kept for
/// fetching do not count, and are never deleted by this rule.
struct Retention {
  std::uint32_t jobs = 200;
  std::chrono::milliseconds age{0};
};

}  // namespace gradmill
