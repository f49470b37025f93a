#include "ml/numerics/exact_math.h"

#include <cmath>

#include <gtest/gtest.h>

namespace gradmill::ml {
namespace {

TEST(ExactMath, MatchesTheStandardLibraryWithinTolerance) {
  for (double x = 0; x > -690; x -= 0.37) {
    EXPECT_NEAR(exact_exp(x) / std::exp(x), 1, 2e-13) << x;
  }
  for (double y = 1e-300; y < 1e300; y *= 1.7) {
    EXPECT_NEAR(exact_log(y), std::log(y), 4e-16 * (1 + std::abs(std::log(y)))) << y;
  }
  EXPECT_EQ(exact_exp(0), 1);
  EXPECT_EQ(exact_log(1), 0);
}

// A machine that computed different values would train different models.
TEST(ExactMath, IsBitIdenticalOnEveryMachine) {
  EXPECT_EQ(exact_exp(-1.25), 0x1.25618372a584fp-2);
  EXPECT_EQ(exact_log(0.3), -0x1.34378fcbda72p+0);
}

}  // namespace
}  // namespace gradmill::ml
