#include "ml/metrics/class_curves.h"

#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill::ml {
namespace {

using WeightedScores = std::vector<WeightedScore>;

TEST(ClassCurves, TiedRowsShareAThreshold) {
  const ClassCurves curves =
      class_curves(WeightedScores{{1.0F}, {0.5F}}, WeightedScores{{0.5F}, {0.25F}}, 1);
  EXPECT_EQ(curves.roc, (std::vector<CurvePoint>{{0, 0}, {0, 0.5}, {0.5, 1}, {1, 1}}));
  EXPECT_EQ(curves.auc, 0.875);
  EXPECT_DOUBLE_EQ(curves.average_precision, 5.0 / 6);
}

TEST(ClassCurves, SampledNegativesCountByTheirWeight) {
  const auto positives = WeightedScores{{1.0F}, {0.5F}};
  const ClassCurves sampled = class_curves(positives, WeightedScores{{0.5F}, {0.25F}}, 2);
  const ClassCurves all =
      class_curves(positives, WeightedScores{{0.5F}, {0.5F}, {0.25F}, {0.25F}}, 1);
  EXPECT_EQ(sampled.precision_recall, all.precision_recall);
  EXPECT_EQ(sampled.calibration, all.calibration);
}

TEST(ClassCurves, NeedBothKindsOfRow) {
  EXPECT_THROW(static_cast<void>(class_curves({}, WeightedScores{{0.5F}}, 1)), Error);
}

}  // namespace
}  // namespace gradmill::ml
