#include "ml/gradient/dropout.h"

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gradmill::ml {
namespace {

using Factors = std::vector<double>;

Factors factors_of(const Dropout& dropout,
                   std::size_t units,
                   std::size_t layer = 0,
                   std::size_t row = 0) {
  Factors factors(units, 1);
  dropout.apply(std::span(factors), 0, layer, row);
  return factors;
}

// The expected masks come from an independent Python implementation.
TEST(Dropout, IsTheSameOnEveryMachine) {
  EXPECT_THAT(factors_of(Dropout(0.5, 1, 0, 0), 10),
              testing::ElementsAre(2, 2, 0, 2, 2, 0, 2, 2, 2, 0));
  EXPECT_THAT(factors_of(Dropout(0.5, 1, 3, 7), 10, 1, 5),
              testing::ElementsAre(0, 0, 2, 0, 2, 0, 0, 2, 0, 2));
}

TEST(Dropout, DropsUnitsAtTheGivenRateAndRescalesTheRest) {
  constexpr std::size_t kUnits = 100'000;
  for (const double rate : {0.01, 0.25, 0.9}) {
    std::size_t dropped = 0;
    for (const double factor : factors_of(Dropout(rate, 1, 2, 3), kUnits)) {
      EXPECT_TRUE(factor == 0 || factor == 1 / (1 - rate));
      dropped += factor == 0 ? 1U : 0U;
    }
    const double deviation = std::sqrt(kUnits * rate * (1 - rate));
    EXPECT_NEAR(static_cast<double>(dropped), kUnits * rate, 6 * deviation);
  }
}

TEST(Dropout, RateZeroChangesNothing) {
  EXPECT_TRUE(Dropout().is_disabled());
  EXPECT_TRUE(Dropout(0, 1, 2, 3).is_disabled());
  EXPECT_FALSE(Dropout(1e-9, 1, 2, 3).is_disabled());
  EXPECT_EQ(factors_of(Dropout(0, 1, 2, 3), 50), Factors(50, 1));
}

TEST(Dropout, MaskDependsOnEveryKeyComponent) {
  constexpr std::size_t kUnits = 64;
  const std::set<Factors> seen = {factors_of(Dropout(0.5, 1, 2, 3), kUnits),
                                  factors_of(Dropout(0.5, 2, 2, 3), kUnits),
                                  factors_of(Dropout(0.5, 1, 3, 3), kUnits),
                                  factors_of(Dropout(0.5, 1, 2, 4), kUnits),
                                  factors_of(Dropout(0.5, 1, 2, 3), kUnits, 1),
                                  factors_of(Dropout(0.5, 1, 2, 3), kUnits, 0, 1)};
  EXPECT_EQ(seen.size(), 6U);
}

TEST(Dropout, MaskIsIndependentOfChunking) {
  const Dropout dropout(0.3, 1, 2, 3);
  const Factors whole = factors_of(dropout, 100, 2, 9);
  Factors parts(100, 1);
  dropout.apply(std::span(parts).first(37), 0, 2, 9);
  dropout.after(5).apply(std::span(parts).subspan(37), 37, 2, 4);
  EXPECT_EQ(parts, whole);
}

}  // namespace
}  // namespace gradmill::ml
