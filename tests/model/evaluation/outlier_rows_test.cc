#include "model/evaluation/outlier_rows.h"

#include <limits>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gradmill::evaluation {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr double kNoPrediction = std::numeric_limits<double>::infinity();

/// Classifies 100 rows. The first `count` have the given errors; the rest have an error of 1.
OutlierRows with_outlier_errors(std::size_t count, double incumbent, double challenger) {
  const auto errors = [&](double odd) {
    std::vector<double> all(count, odd);
    all.resize(100, 1);
    return all;
  };
  return classify_outlier_rows(errors(incumbent), errors(challenger), 2);
}

TEST(OutlierRows, AreExcludedIfUnfairToTheIncumbentOrArbitrary) {
  EXPECT_THAT(with_outlier_errors(1, 9999, 9999).excluded, ElementsAre(0));
  EXPECT_THAT(with_outlier_errors(1, 9999, 1).excluded, ElementsAre(0));
  EXPECT_THAT(with_outlier_errors(1, 1e38, kNoPrediction).excluded, ElementsAre(0));
  EXPECT_THAT(with_outlier_errors(20, 9999, 500).excluded, SizeIs(20));
  EXPECT_THAT(with_outlier_errors(1, 15, 15).excluded, IsEmpty()) << "within ten deviations";
}

TEST(OutlierRows, AreKeptIfTheChallengerIsMuchWorse) {
  for (const double incumbent : {1, 25}) {
    for (const double challenger : {2000.0, kNoPrediction}) {
      const OutlierRows found = with_outlier_errors(1, incumbent, challenger);
      EXPECT_THAT(found.excluded, IsEmpty());
      EXPECT_THAT(found.against_challenger, ElementsAre(0));
    }
  }
  EXPECT_THAT(with_outlier_errors(60, 1, kNoPrediction).against_challenger, SizeIs(60));
  EXPECT_THAT(with_outlier_errors(25, 25, 240).against_challenger, SizeIs(25));
}

TEST(OutlierRows, AreKeptIfTheyIndicateDataDrift) {
  EXPECT_THAT(with_outlier_errors(20, 9999, 1).excluded, IsEmpty());
  EXPECT_THAT(with_outlier_errors(20, 9999, 1).against_incumbent, SizeIs(20));
}

TEST(OutlierRows, AreEmptyIfTheOtherErrorsAreZero) {
  const std::vector<double> errors = {1, 0, 0, 0, 0};
  EXPECT_THAT(classify_outlier_rows(errors, errors, 0).excluded, IsEmpty());
  EXPECT_THAT(classify_outlier_rows({}, {}, 1).excluded, IsEmpty());
}

}  // namespace
}  // namespace gradmill::evaluation
