#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "ml/ensemble/member.h"
#include "ml/gradients.h"
#include "ml/inference/predictor.h"
#include "ml/learners/mlp/mlp_member.h"
#include "ml/parameter_bytes.h"
#include "ml/plain_forward.h"
#include "ml/random_shard.h"
#include "ml/train_shard.h"
#include "ml/training/row_order.h"

namespace gradmill::ml {
namespace {

TrainingConfig rule_of_ensemble() {
  TrainingConfig rule;
  rule.topology.units = {5, 16, 12, 3};
  rule.precision = Precision::kDouble;
  rule.optimizer = Optimizer::kAdam;
  rule.learning_rate = 0.01;
  rule.batch_size = 8;
  rule.epochs = 1;
  rule.members = 4;
  return rule;
}

std::vector<double> trained_member(const TrainingConfig& rule,
                                   const Shard& shard,
                                   std::uint32_t fold) {
  const std::string request = encode_fit_request({.spec = {.fold = fold}});
  const FitResult result = run_fit(rule, prepare_samples(shard, rule), request, "", {});
  return parameters_from<double>(decode_fit_record(result.training.delta).parameters);
}

TEST(Ensemble, MemberEqualsASingleNetworkTrainedWithoutItsFold) {
  const TrainingConfig rule = rule_of_ensemble();
  const Shard all = random_shard(30, rule.topology, 1);
  const std::vector<double> member = trained_member(rule, all, 2);

  TrainingConfig plain = member_rule(rule, 2);
  plain.members = 0;
  std::vector<std::uint32_t> rows;
  for (std::uint32_t row = 0; row < all.rows; ++row) {
    if (row % 4 != 2) {
      rows.push_back(row);
    }
  }
  const std::string bytes = initial_parameter_bytes(plain);
  const std::vector<double> start = parameters_from<double>(bytes);
  const std::vector<double> delta = parameters_from<double>(
      train_shard(plain, prepare_samples(shard_of_rows(all, rows), plain), bytes, {}, 1, {}).delta);
  ASSERT_EQ(member.size(), delta.size());
  for (std::size_t k = 0; k < delta.size(); ++k) {
    ASSERT_EQ(member[k] - start[k], delta[k]) << k;
  }
}

TEST(Ensemble, SmoothStartEnlargesOnlyNonBinWeights) {
  TrainingConfig rule = rule_of_ensemble();
  rule.smooth_start = 2;
  rule.learning_rate = 1e-12;
  Shard shard = random_shard(30, rule.topology, 1);
  auto& values = std::get<std::vector<float>>(shard.values);
  const auto is_bin = [](std::size_t n) { return n % 5 != 0 && n % 5 != 4; };
  for (std::size_t n = 0; n < values.size(); ++n) {
    values[n] = is_bin(n) ? std::clamp(values[n], -0.5F, 0.5F) : values[n];
  }
  const std::string bytes = initial_parameter_bytes(rule);
  const std::vector<double> start = parameters_from<double>(bytes);
  const std::vector<double> member = trained_member(rule, shard, 0);
  ASSERT_EQ(member.size(), parameter_count(rule.topology));
  for (std::size_t k = 0; k < member.size(); ++k) {
    ASSERT_NEAR(member[k], start[k] * (k < 5 * 16 && !is_bin(k) ? 2 * std::sqrt(2.5) : 1), 1e-9)
        << k;
  }
}

TEST(Ensemble, PredictsTheMeanOfMemberProbabilities) {
  const TrainingConfig rule = rule_of_ensemble();
  const Shard shard = random_shard(1, rule.topology, 2);
  const std::string bytes = initial_parameter_bytes(rule);
  std::vector<double> mean(3);
  std::vector<WeightedMember> members;
  for (std::size_t at = 0; at < bytes.size(); at += network_bytes(rule)) {
    members.push_back({make_mlp_member(rule, bytes.substr(at, network_bytes(rule)))});
    const auto logits =
        plain_forward(rule.topology,
                      rule.activation,
                      shard,
                      0,
                      parameters_from<double>(bytes.substr(at, network_bytes(rule))))
            .logits;
    for (std::size_t k = 0; k < 3; ++k) {
      mean[k] += std::exp(logits[k]) /
                 (std::exp(logits[0]) + std::exp(logits[1]) + std::exp(logits[2])) / 4;
    }
  }
  RowsView view = {1, 5, {}};
  std::visit([&](const auto& values) { view.values = values.data(); }, shard.values);
  std::vector<double> predicted(3);
  Predictor(problem_of(rule), members).predict_outputs(view, predicted.data());
  EXPECT_THAT(predicted, testing::Pointwise(testing::DoubleNear(1e-12), mean));
}

TEST(RowOrder, SamplesRowsInProportionToTheirWeights) {
  const std::vector<float> weights = {100, 0.5, 5, 1, 1.5};
  const std::vector<std::uint32_t> rows = {1, 2, 3, 4};
  constexpr int kEpochs = 10'000;
  RowOrder order(1, 0, 4, 4, 0, {rows, weights});
  std::vector<double> drawn(5);
  for (int epoch = 0; epoch < kEpochs; ++epoch) {
    for (const std::uint32_t row : order.next()) {
      drawn[row] += 1.0 / kEpochs;
    }
  }
  // Each epoch's count is within 1 of its expectation, so the standard error is at most 0.005.
  EXPECT_THAT(drawn, testing::Pointwise(testing::DoubleNear(0.03), {0.0, 0.25, 2.5, 0.5, 0.75}));
}

}  // namespace
}  // namespace gradmill::ml
