#include "evaluation/deciding_rows.h"

#include <limits>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gradmill::evaluation {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr double kNoAnswer = std::numeric_limits<double>::infinity();

/// Of a hundred rows, which both models miss by 1 but for the first `count`.
DecidingRows with_odd_misses(std::size_t count, double holder, double challenger) {
  const auto misses = [&](double odd) {
    std::vector<double> all(count, odd);
    all.resize(100, 1);
    return all;
  };
  return deciding_rows(misses(holder), misses(challenger), 2);
}

TEST(DecidingRows, AreLeftOutWhereTheyWouldDecideAgainstTheHolderOrByChance) {
  EXPECT_THAT(with_odd_misses(1, 9999, 9999).left_out, ElementsAre(0));
  EXPECT_THAT(with_odd_misses(1, 9999, 1).left_out, ElementsAre(0));
  EXPECT_THAT(with_odd_misses(1, 1e38, kNoAnswer).left_out, ElementsAre(0));
  EXPECT_THAT(with_odd_misses(20, 9999, 500).left_out, SizeIs(20));
  EXPECT_THAT(with_odd_misses(1, 15, 15).left_out, IsEmpty()) << "within ten deviations";
}

TEST(DecidingRows, AreNotSparedAChallengerThatIsMuchFartherOff) {
  for (const double holder : {1, 25}) {
    for (const double challenger : {2000.0, kNoAnswer}) {
      const DecidingRows found = with_odd_misses(1, holder, challenger);
      EXPECT_THAT(found.left_out, IsEmpty());
      EXPECT_THAT(found.against_challenger, ElementsAre(0));
    }
  }
  EXPECT_THAT(with_odd_misses(60, 1, kNoAnswer).against_challenger, SizeIs(60));
  EXPECT_THAT(with_odd_misses(25, 25, 240).against_challenger, SizeIs(25));
}

TEST(DecidingRows, AreNotThoseThatTheChallengerHasLearnedAnew) {
  EXPECT_THAT(with_odd_misses(20, 9999, 1).left_out, IsEmpty());
  EXPECT_THAT(with_odd_misses(20, 9999, 1).against_holder, SizeIs(20));
}

TEST(DecidingRows, AreNoneBesideRowsWithoutAnyError) {
  const std::vector<double> misses = {1, 0, 0, 0, 0};
  EXPECT_THAT(deciding_rows(misses, misses, 0).left_out, IsEmpty());
  EXPECT_THAT(deciding_rows({}, {}, 1).left_out, IsEmpty());
}

}  // namespace
}  // namespace gradmill::evaluation
