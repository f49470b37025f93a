#include "ml/numerics/flush_subnormals.h"

#include <cstddef>
#include <limits>
#include <vector>

#include <gtest/gtest.h>

#include "ml/threads/parallel.h"

namespace gradmill::ml {
namespace {

// volatile prevents constant folding.
double halved(double value) {
  const volatile double half = 0.5;
  const volatile double number = value;
  return number * half;
}

TEST(ParallelFor, FlushesSubnormalsOnEveryWorker) {
  constexpr double kLeast = std::numeric_limits<double>::min();
  for (const int threads : {1, 3}) {
    std::vector<double> values(9, 1);
    parallel_for(
        values.size(), threads, [&](std::size_t i, int /*worker*/) { values[i] = halved(kLeast); });
    EXPECT_EQ(values, std::vector<double>(9, 0));
  }
}

TEST(FlushSubnormals, EndsWithItsScope) {
  constexpr double kLeast = std::numeric_limits<double>::min();
  EXPECT_GT(halved(kLeast), 0);
  {
    const FlushSubnormals outer;
    {
      const FlushSubnormals inner;
      EXPECT_EQ(halved(kLeast), 0);
    }
    EXPECT_EQ(halved(kLeast), 0);
    EXPECT_EQ(2 * halved(std::numeric_limits<double>::denorm_min()), 0);
  }
  EXPECT_GT(halved(kLeast), 0);
}

}  // namespace
}  // namespace gradmill::ml
