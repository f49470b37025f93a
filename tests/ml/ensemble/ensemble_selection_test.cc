#include "ml/ensemble/ensemble_selection.h"

#include <cmath>

#include <gtest/gtest.h>

#include "ml/ensemble/decision_tuning.h"

namespace gradmill::ml {
namespace {

using RowFunction = double (*)(std::uint32_t);

HeldOut held_out_values(RowFunction truth, RowFunction error) {
  HeldOut model;
  for (std::uint32_t row = 0; row < 1000; ++row) {
    model.rows.push_back(row);
    model.truth.push_back(truth(row));
    model.outputs.push_back(truth(row) + error(row));
  }
  return model;
}

double first_weight(RowFunction truth,
                    RowFunction error,
                    RowFunction other,
                    const SelectionGoal& goal) {
  const std::vector models = {held_out_values(truth, error), held_out_values(truth, other)};
  return greedy_weights(models, Objective::kSquaredError, goal).front();
}

/// Row n has the class n % 5 == 0, and the probability of class 1 is `probability(n)`.
HeldOut held_out_classes(RowFunction probability) {
  HeldOut model;
  for (std::uint32_t row = 0; row < 1000; ++row) {
    model.rows.push_back(row);
    model.truth.push_back(row % 5 == 0 ? 1 : 0);
    model.outputs.insert(model.outputs.end(), {1 - probability(row), probability(row)});
  }
  return model;
}

TEST(EnsembleSelection, AFewExtremeRowsDoNotDecide) {
  const RowFunction one = [](std::uint32_t) { return 1.0; };
  const RowFunction few = [](std::uint32_t row) { return row < 2 ? 100.0 : 0; };
  const RowFunction many = [](std::uint32_t row) { return row < 100 ? 8.0 : 0; };
  EXPECT_EQ(first_weight(one, few, one, {}), 1);
  EXPECT_LT(first_weight(one, many, one, {}), 0.2);
  EXPECT_EQ(first_weight(one, many, one, {"mae"}), 1);
}

TEST(EnsembleSelection, ASmallGainOnOrdinaryRowsDoesNotOutweighExtremeRows) {
  const RowFunction one = [](std::uint32_t) { return 1.0; };
  const RowFunction reckless = [](std::uint32_t row) { return row < 2 ? 100 : 0.75; };
  EXPECT_LT(first_weight(one, reckless, one, {}), 0.2);
}

TEST(EnsembleSelection, SmallTargetsDecideIfTheRmseCannot) {
  const RowFunction truth = [](std::uint32_t row) { return row < 20 ? 1e6 : 1; };
  const RowFunction exact = [](std::uint32_t row) { return row == 0 ? 2e5 : row < 20 ? 1e5 : 0; };
  const RowFunction coarse = [](std::uint32_t row) { return row < 20 ? 1e5 : 5; };
  EXPECT_EQ(first_weight(truth, exact, coarse, {}), 0);
  EXPECT_EQ(first_weight(truth, exact, coarse, {.spans_magnitudes = true}), 1);
  EXPECT_EQ(first_weight(truth, exact, coarse, {"rmsle"}), 1);
  EXPECT_EQ(first_weight(truth, exact, coarse, {"mape"}), 1);
}

TEST(EnsembleSelection, AClassMetricOverrulesTheLogLossOnlyBeyondNoise) {
  const HeldOut timid =
      held_out_classes([](std::uint32_t row) { return row % 5 == 0 ? 0.6 : 0.4; });
  const HeldOut bold = held_out_classes(
      [](std::uint32_t row) { return (row % 5 == 0) == (row >= 80) ? 0.92 : 0.08; });
  const HeldOut sure = held_out_classes([](std::uint32_t row) { return row % 5 == 0 ? 0.9 : 0.1; });
  const auto timid_weight = [&](const HeldOut& other, const char* metric) {
    return greedy_weights(std::vector{timid, other}, Objective::kCrossEntropy, {metric}).front();
  };
  EXPECT_LT(timid_weight(bold, ""), 0.1);
  for (const char* const metric : {"error", "auc", "average_precision", "f1", "mcc"}) {
    EXPECT_GT(timid_weight(bold, metric), 0.4) << metric;
    EXPECT_EQ(timid_weight(sure, metric), 0) << metric;
  }
}

TEST(DecisionTuning, BalancedAccuracyOfCalibratedProbabilitiesPeaksAtThePrevalence) {
  HeldOut rows;
  for (int n = 0; n < 1000; ++n) {
    const double probability = std::pow(n / 1000.0, 4);  // The mean is 0.2.
    for (const double label : {0, 1}) {
      rows.truth.push_back(label);
      rows.weights.push_back(static_cast<float>(label == 1 ? probability : 1 - probability));
      rows.outputs.insert(rows.outputs.end(), {1 - probability, probability});
    }
  }
  EXPECT_NEAR(tune_decision(rows, "balanced_accuracy", 1).threshold().value(), 0.2, 0.01);
  EXPECT_NEAR(tune_decision(rows, "balanced_accuracy", 0).threshold().value(), 0.8, 0.01);
  EXPECT_FALSE(tune_decision({}, "f1", 1).is_tuned());
}

}  // namespace
}  // namespace gradmill::ml
