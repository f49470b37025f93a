// Tests regression: the gradients of all kernels and the predictions of trained networks.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <numeric>
#include <vector>

#include <gtest/gtest.h>

#include "ml/both_precisions.h"
#include "ml/gradient/eigen_kernel.h"
#include "ml/gradients.h"
#include "ml/parameter_bytes.h"
#include "ml/prepared_mlp.h"
#include "ml/train_shard.h"
#include "ml/training/evaluator.h"

namespace gradmill::ml {
namespace {

/// Returns a random regression shard whose targets have different scales.
Shard regression_shard(std::uint32_t rows, const Topology& topology, std::uint32_t seed) {
  Shard shard = random_shard(rows, topology, seed);
  shard.labels.clear();
  shard.classes = 0;
  shard.target_count = topology.outputs();
  Draw draw(seed + 7);
  for (std::size_t n = 0; n < std::size_t{rows} * shard.target_count; ++n) {
    const auto place = static_cast<double>(n % shard.target_count);
    shard.targets.push_back(draw.between(-1, 1) * (1 + place));
  }
  return shard;
}

template <class T>
class SquaredError : public testing::Test {};
TYPED_TEST_SUITE(SquaredError, Precisions, PrecisionNames);

TYPED_TEST(SquaredError, GradientsMatchTheReference) {
  for (const std::vector<std::uint32_t>& units :
       {std::vector<std::uint32_t>{3, 1}, {5, 9, 1}, {7, 17, 3}, {6, 65, 15, 130}}) {
    for (const std::uint32_t rows : {1U, 17U, 129U, 1100U}) {
      const Net net{{units}, Activation::kTanh};
      SCOPED_TRACE(name_of(net, rows));
      const Shard shard = regression_shard(rows, net.topology, rows);
      const auto parameters = random_parameters<TypeParam>(net.topology, 0.5, rows);
      const Gradient<double> expected = reference_gradient(net, shard, parameters);
      expect_near_reference(batch_gradient<TypeParam>(net, shard, all_rows(shard), parameters, 2),
                            expected,
                            net.topology,
                            rows);
      expect_near_reference(
          kernel_gradient<TypeParam>(
              EigenKernel<TypeParam>(net.topology, net.activation, 0, 2, Objective::kSquaredError),
              shard,
              all_rows(shard),
              parameters),
          expected,
          net.topology,
          rows);
    }
  }
}

TEST(SquaredErrorDifferences, AgreeWithTheGradient) {
  constexpr double kDelta = 1e-5;
  const Net net{{{3, 5, 2}}, Activation::kSigmoid};
  const Shard shard = regression_shard(20, net.topology, 3);
  const std::vector<double> parameters = random_parameters<double>(net.topology, 1, 4);
  const Gradient<double> gradient = batch_gradient<double>(net, shard, all_rows(shard), parameters);
  const auto loss = [&](std::vector<double> at, std::size_t k, double step) {
    at[k] += step;
    double sum = 0;
    for (std::uint32_t row = 0; row < shard.rows; ++row) {
      const std::vector<double> predicted =
          plain_forward(net.topology, net.activation, shard, row, at).logits;
      for (std::size_t n = 0; n < predicted.size(); ++n) {
        sum += std::pow(predicted[n] - shard.targets[row * shard.target_count + n], 2) / 2;
      }
    }
    return sum;
  };
  EXPECT_NEAR(gradient.loss, loss(parameters, 0, 0), 1e-12 * gradient.loss);
  for (std::size_t k = 0; k < parameters.size(); ++k) {
    EXPECT_NEAR(gradient.negative_gradient[k],
                -(loss(parameters, k, kDelta) - loss(parameters, k, -kDelta)) / (2 * kDelta),
                1e-7)
        << "parameter " << k;
  }
}

/// Returns targets y0 = 1000 x0 - 500 and y1 = 0.01 x1, which need standardisation to be learned.
Shard linear_shard(std::uint32_t rows) {
  Shard shard = regression_shard(rows, {{2, 2}}, 11);
  for (std::uint32_t row = 0; row < rows; ++row) {
    shard.targets[2 * row] = 1000 * shard.value(row, 0) - 500;
    shard.targets[2 * row + 1] = 0.01 * shard.value(row, 1);
  }
  return shard;
}

TYPED_TEST(SquaredError, LearnsTargetsOfAnyScale) {
  const Shard shard = linear_shard(500);
  TrainingConfig rule;
  rule.topology = {{2, 2}};
  rule.objective = Objective::kSquaredError;
  rule.precision = sizeof(TypeParam) == 8 ? Precision::kDouble : Precision::kFloat;
  rule.optimizer = Optimizer::kAdam;
  rule.learning_rate = 0.05;
  rule.epochs = 60;
  rule.batch_size = 50;
  rule.standardization = standardization_of({&shard, 1});
  const Samples samples = prepare_samples(shard, rule);
  std::vector<TypeParam> parameters = parameters_from<TypeParam>(initial_parameter_bytes(rule));
  const TrainingResult serial =
      train_shard(rule, samples, bytes_from<TypeParam>(parameters), {}, 1, {});
  const TrainingResult other =
      train_shard(rule, samples, bytes_from<TypeParam>(parameters), {}, 3, {});
  EXPECT_EQ(serial.delta, other.delta) << "the result must not depend on the thread count";
  const std::vector<TypeParam> delta = parameters_from<TypeParam>(serial.delta);
  std::transform(
      parameters.begin(), parameters.end(), delta.begin(), parameters.begin(), std::plus<>{});

  const std::string bytes = bytes_from<TypeParam>(parameters);
  const std::vector<EvaluatedRow> rows = Evaluator(rule, bytes, 1).evaluate(samples);
  const double rmse = metric_of(rule.objective, errors_of(rows), rows.size());
  EXPECT_LT(rmse, 1) << "the targets range from -1500 to 500";

  Predictor predictor(prepared_mlp(rule, bytes));
  std::vector<double> predicted(std::size_t{shard.rows} * 2);
  predictor.predict_outputs({shard.rows, 2, std::get<std::vector<float>>(shard.values).data()},
                            predicted.data());
  double sum = 0;
  for (std::size_t n = 0; n < predicted.size(); ++n) {
    sum += std::pow(predicted[n] - shard.targets[n], 2) / 2;
  }
  EXPECT_NEAR(std::sqrt(sum / shard.rows), rmse, 1e-5);
}

TYPED_TEST(SquaredError, OverflowingRowsPredictNan) {
  const TypeParam huge = std::numeric_limits<TypeParam>::max() / 2;
  Predictor predictor(
      prepared_mlp({.topology = {{1, 2}},
                    .objective = Objective::kSquaredError,
                    .precision = sizeof(TypeParam) == 8 ? Precision::kDouble : Precision::kFloat},
                   bytes_from<TypeParam>(std::vector<TypeParam>{huge, 1, 0, 0})));
  const std::vector<float> values = {4, 0};
  std::vector<double> predicted(4);
  predictor.predict_outputs({2, 1, values.data()}, predicted.data());
  EXPECT_TRUE(std::isnan(predicted[0]) && std::isnan(predicted[1]));
  EXPECT_EQ(predicted[2], 0);
  EXPECT_EQ(predicted[3], 0);
}

}  // namespace
}  // namespace gradmill::ml
