#include "ml/metrics/scores.h"

#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/evaluation/trained_model.h"

namespace gradmill::evaluation {
namespace {

using testing::HasSubstr;

// The expected values were computed with sklearn.metrics 1.2.1.
TEST(Scores, ClassificationMetricsMatchScikitLearn) {
  const std::vector<std::uint32_t> labels = {0, 0, 0, 1, 1, 2, 2, 2};
  const std::vector<std::uint32_t> predictions = {0, 1, 0, 1, 0, 2, 2, 2};
  const std::vector<std::vector<double>> row_outputs = {{.5, .25, .25},
                                                        {.25, .5, .25},
                                                        {.75, .125, .125},
                                                        {.25, .5, .25},
                                                        {.5, .375, .125},
                                                        {.125, .125, .75},
                                                        {.25, .25, .5},
                                                        {.25, .125, .625}};
  ml::Scores scores({"a", "b", "c"}, labels.size());
  for (std::size_t n = 0; n < labels.size(); ++n) {
    scores.add(labels[n], predictions[n], row_outputs[n]);
  }
  const Metrics metrics = scores.metrics();
  EXPECT_EQ(metrics.at("error"), 0.25);
  EXPECT_NEAR(metrics.at("balanced_accuracy"), 0.7222222222222222, 1e-12);
  EXPECT_NEAR(metrics.at("log_loss"), 0.6864916162450938, 1e-12);
  EXPECT_NEAR(metrics.at("auc"), 0.8916666666666666, 1e-12);
  EXPECT_NEAR(metrics.at("f1"), 0.7222222222222222, 1e-12);
  EXPECT_EQ(metrics.at("f1 of b"), 0.5);
  EXPECT_EQ(scores.baseline().at("error"), 0.625);
}

TEST(Scores, RegressionMetricsMatchScikitLearn) {
  ml::Scores scores({}, 3);
  scores.add(std::vector{1.0, 10.0}, std::vector{1.5, 12.0});
  scores.add(std::vector{2.0, 30.0}, std::vector{2.0, 25.0});
  scores.add(std::vector{4.0, 20.0}, std::vector{3.0, 20.0});
  EXPECT_NEAR(scores.metrics().at("rmse"), 2.2453655975512463, 1e-12);
  EXPECT_NEAR(scores.metrics().at("mae"), 1.4166666666666667, 1e-12);
  EXPECT_NEAR(scores.metrics().at("r2"), 0.7935714285714286, 1e-12);
}

TEST(Scores, AWeightCountsLikeCopies) {
  for (const std::vector<std::string>& labels : {std::vector<std::string>{"a", "b"}, {}}) {
    ml::Scores weighted(labels, 7, labels.empty());
    ml::Scores copied = weighted;
    for (std::uint32_t n = 1; n <= 7; ++n) {
      const auto add = [&](ml::Scores& scores, double weight) {
        const double p = (1 + n % 3) / 4.0;
        if (labels.empty()) {
          scores.add(std::vector{static_cast<double>(n % 2)}, std::vector{p}, weight);
        } else {
          scores.add(n % 2, p > 0.5 ? 1 : 0, std::vector{1 - p, p}, weight);
        }
      };
      add(weighted, n / 8.0);
      for (std::uint32_t copy = 0; copy < n; ++copy) {
        add(copied, 1);
      }
    }
    for (const auto& [name, value] : copied.metrics()) {
      EXPECT_NEAR(weighted.metrics().at(name), value, 1e-12) << name;
    }
    for (const auto& [name, value] : copied.baseline()) {
      EXPECT_NEAR(weighted.baseline().at(name), value, 1e-12) << name;
    }
    if (!labels.empty()) {
      EXPECT_NEAR(weighted.curves(1).average_precision, copied.curves(1).average_precision, 1e-12);
    }
  }
}

TEST(Scores, OmitUndefinedMetrics) {
  ml::Scores scores({"a", "b"}, 2);
  EXPECT_TRUE(scores.metrics().empty());
  scores.add(0, 0, {});
  scores.add(2, 0, {});
  EXPECT_EQ(scores.metrics().at("error"), 0.5);
  EXPECT_FALSE(scores.metrics().contains("auc") || scores.metrics().contains("log_loss"));
}

/// Returns the warning for 100 rows with 10 positives, perfect recall and `alarms` false positives.
std::string warning_with(int alarms, const std::string& metric, const std::vector<double>& errors) {
  ml::Scores scores({"common", "rare"}, 100);
  for (int n = 0; n < 100; ++n) {
    scores.add(n < 10 ? 1 : 0, n < 10 + alarms ? 1 : 0, {});
  }
  RoundsPlan plan;
  plan.metric = metric;
  plan.rule.topology.units = {1, 2};
  return quality_warning({plan, {}}, scores, scores.metrics(), errors);
}

TEST(QualityWarning, UsesTheSelectionMetric) {
  EXPECT_EQ(warning_with(2, "", {}), "");
  EXPECT_THAT(warning_with(9, "", {}), HasSubstr("no better than always guessing"));
  EXPECT_EQ(warning_with(20, "balanced_accuracy", {}), "");
}

TEST(QualityWarning, ReportsDeteriorationButNotNoise) {
  EXPECT_THAT(warning_with(2, "", {0.3, 0.02, 0.5}), HasSubstr("far worse than its best"));
  EXPECT_EQ(warning_with(2, "", {0.3, 0.02, 0.05}), "");
}

TEST(QualityWarning, InstabilityDoesNotHideAPoorModel) {
  EXPECT_EQ(decode_diagnostic(warning_with(2, "", {0.3, 0.02, 0.5})).code, "unstable_training");
  EXPECT_EQ(decode_diagnostic(warning_with(50, "", {0.3, 0.02, 0.5})).code, "poor_model");
}

/// Returns the warning for a model that predicts the class `constant` for all of 1000 rows, but
/// whose probabilities rank the `positives` rows with the given AUC.
std::string warning_for_auc(int positives, double auc, std::uint32_t constant = 0) {
  ml::Scores scores({"no", "yes"}, 1000);
  const int negatives = 1000 - positives;
  for (int n = 0; n < 1000; ++n) {
    const double quantile = n < negatives ? (n + 0.5) / negatives : auc;
    const double probability = (constant + quantile) / 2;
    scores.add(n < negatives ? 0 : 1, constant, std::vector{1 - probability, probability});
  }
  EXPECT_NEAR(scores.metrics().at("auc"), auc, 0.01);
  RoundsPlan plan;
  plan.rule.topology.units = {1, 2};
  return quality_warning({plan, {}}, scores, scores.metrics(), {});
}

TEST(QualityWarning, AcceptsAGoodAucOnARareClass) {
  EXPECT_EQ(warning_for_auc(20, 0.88), "");
  EXPECT_EQ(warning_for_auc(200, 0.7), "");
}

TEST(QualityWarning, IsNotSuppressedByAnUnconvincingAuc) {
  const auto warns = HasSubstr("no better than always guessing");
  EXPECT_THAT(warning_for_auc(20, 0.5), warns);
  EXPECT_THAT(warning_for_auc(20, 0.65), warns) << "within sampling error";
  EXPECT_THAT(warning_for_auc(2, 0.88), warns) << "too few positives";
  EXPECT_THAT(warning_for_auc(500, 0.88), warns) << "the classes are balanced";
  EXPECT_THAT(warning_for_auc(20, 0.88, 1), warns) << "98% of the predictions are wrong";
}

TEST(MultiLabelScores, CountWrongLabelsAndExactMatches) {
  ml::Scores scores({}, 2, true);
  scores.add(std::vector{1.0, 0.0}, std::vector{0.8, 0.4});
  scores.add(std::vector{1.0, 1.0}, std::vector{0.9, 0.25});
  const Metrics metrics = scores.metrics();
  EXPECT_EQ(metrics.at("hamming_loss"), 0.25);
  EXPECT_EQ(metrics.at("subset_accuracy"), 0.5);
  EXPECT_NEAR(metrics.at("log_loss"), -std::log(0.8 * 0.6 * 0.9 * 0.25) / 4, 1e-12);
}

}  // namespace
}  // namespace gradmill::evaluation
