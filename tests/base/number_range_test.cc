#include "base/number_range.h"

#include <cmath>

#include <gtest/gtest.h>

namespace gradmill {
namespace {

TEST(NumberRange, IsInclusiveByDefault) {
  constexpr NumberRange kShare = {.least = 0, .most = 1};
  EXPECT_TRUE(kShare.contains(0));
  EXPECT_TRUE(kShare.contains(1));
  EXPECT_FALSE(kShare.contains(1.5));
  EXPECT_TRUE(kFraction.contains(0));
  EXPECT_FALSE(kFraction.contains(1));
  EXPECT_FALSE(kAboveZero.contains(0));
  EXPECT_TRUE(kAboveZero.contains(1e-300));
}

TEST(NumberRange, HasNoInfinityAndNoNan) {
  for (const double value : {HUGE_VAL, -HUGE_VAL, std::nan("")}) {
    EXPECT_FALSE(NumberRange{}.contains(value));
    EXPECT_FALSE(kAboveZero.contains(value));
  }
}

TEST(NumberRange, ParsesIntegers) {
  constexpr NumberRange kCount = {.least = 1, .most = 1e9, .whole = true};
  EXPECT_FALSE(kCount.contains(1.5));
  EXPECT_EQ(kCount.parse("1000000000"), 1e9);
  for (const char* const text : {"0", "-1", "1e3", "2.0", "1000000001", "", "x"}) {
    EXPECT_EQ(kCount.parse(text), std::nullopt) << text;
  }
  EXPECT_EQ(kFraction.parse("5e-1"), 0.5);
  EXPECT_EQ(kFraction.parse("1"), std::nullopt);
}

TEST(NumberRange, DescribesItself) {
  EXPECT_EQ(NumberRange{}.description(), "a number of at least 0");
  EXPECT_EQ(kAboveZero.description(), "a number above 0");
  EXPECT_EQ(kFraction.description(), "a number of at least 0 and below 1");
  EXPECT_EQ((NumberRange{.least = 1, .most = 1000}.description()), "a number from 1 to 1000");
  EXPECT_EQ((NumberRange{.least = 1, .most = 1e9, .whole = true}.description()),
            "an integer from 1 to 1000000000");
}

}  // namespace
}  // namespace gradmill
