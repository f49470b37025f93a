#include "gradmill/network.h"

#include <cmath>
#include <random>

#include <gtest/gtest.h>

#include "gradmill/error.h"
#include "ml/gradient/gradient_reference.h"

namespace gradmill {
namespace {

/// Random data whose targets suit every output activation.
template <class T>
struct NetworkProblem {
  NetworkProblem(NetworkSpec of, std::size_t rows) : spec(std::move(of)) {
    std::mt19937 random(1);
    for (std::size_t row = 0; row < rows; ++row) {
      for (std::size_t k = 0; k < spec.units.front(); ++k) {
        features.push_back(static_cast<T>(random() % 256) / 128 - 1);
      }
      for (std::size_t k = 0; k < spec.units.back(); ++k) {
        targets.push_back(static_cast<T>(random() % 2));
      }
      labels.push_back(static_cast<std::int32_t>(random() % spec.units.back()));
      weights.push_back(static_cast<T>(row % 3));
    }
  }
  [[nodiscard]] NetworkData<T> data() const {
    return {{labels.size(), spec.units.front(), features}, labels, targets, weights};
  }

  NetworkSpec spec;
  std::vector<T> features;
  std::vector<T> targets;
  std::vector<T> weights;
  std::vector<std::int32_t> labels;
};

/// Transposes each weight matrix to the [outputs, inputs] layout of the reference implementation.
std::vector<double> in_reference_layout(const NetworkSpec& spec, const std::vector<double>& flat) {
  std::vector<double> result = flat;
  for (const ml::LayerView& layer : ml::layer_views({spec.units})) {
    for (std::size_t k = 0; k < layer.bias - layer.weight; ++k) {
      result[layer.weight + k % layer.out * layer.in + k / layer.out] = flat[layer.weight + k];
    }
  }
  return result;
}

TEST(NeuralNetwork, GradientMatchesTheReferenceAcrossPanelsAndPasses) {
  constexpr std::uint32_t kRows = 1100;
  NetworkProblem<double> problem({{35, 41, 37}, HiddenActivation::kTanh}, kRows);
  problem.weights.clear();
  const NeuralNetwork<double> network(problem.spec, 1);
  std::vector<double> gradient(network.parameters().size());
  const double loss = network.loss_gradient(problem.data(), 0, gradient);

  const ml::Shard shard = {
      .rows = kRows,
      .features = 35,
      .classes = 37,
      .values = std::vector<float>(problem.features.begin(), problem.features.end()),
      .labels = {problem.labels.begin(), problem.labels.end()}};
  std::vector<double> negative_sum(gradient.size());
  const double loss_sum =
      ml::gradient_reference<double>({problem.spec.units},
                                     ml::Activation::kTanh,
                                     {},
                                     shard,
                                     in_reference_layout(problem.spec, network.parameters()),
                                     negative_sum);
  EXPECT_NEAR(loss, loss_sum / kRows, 1e-4);  // The reference adds 1e-6 to each probability.
  gradient = in_reference_layout(problem.spec, gradient);
  for (std::size_t k = 0; k < gradient.size(); ++k) {
    ASSERT_NEAR(gradient[k], -negative_sum[k] / kRows, 1e-12) << k;
  }
}

void expect_finite_differences(const NetworkSpec& spec) {
  constexpr double kShift = 1e-6;
  constexpr double kAlpha = 0.3;
  const NetworkProblem<double> problem(spec, 21);
  NeuralNetwork<double> network(spec, 2);
  const std::vector<double> start = network.parameters();
  std::vector<double> gradient(start.size());
  const auto loss_at = [&](std::size_t k, double shift) {
    std::vector<double> shifted = start;
    shifted[k] += shift;
    network.set_parameters(shifted);
    return network.loss_gradient(problem.data(), kAlpha, gradient);
  };
  for (std::size_t k = 0; k < start.size(); ++k) {
    const double slope = (loss_at(k, kShift) - loss_at(k, -kShift)) / (2 * kShift);
    loss_at(k, 0);
    ASSERT_NEAR(gradient[k], slope, 1e-7) << k;
  }
}

TEST(NeuralNetwork, GradientMatchesFiniteDifferencesForAllActivations) {
  for (int hidden = 0; hidden <= static_cast<int>(HiddenActivation::kLogistic); ++hidden) {
    for (int output = 0; output <= static_cast<int>(OutputActivation::kSoftmax); ++output) {
      SCOPED_TRACE(::testing::Message() << "hidden " << hidden << ", output " << output);
      expect_finite_differences({{4, 9, 3},
                                 static_cast<HiddenActivation>(hidden),
                                 static_cast<OutputActivation>(output)});
    }
  }
}

TEST(NeuralNetwork, RejectsInconsistentArguments) {
  EXPECT_THROW(NeuralNetwork<float>({{4, 0, 2}}, 1), Error);
  NetworkProblem<float> problem({{4, 2}}, 6);
  NeuralNetwork<float> network(problem.spec, 1);
  NetworkFitState<float> state;
  EXPECT_THROW(network.set_parameters(problem.weights), Error);
  EXPECT_THROW(network.predict(problem.data().features, problem.weights), Error);
  EXPECT_THROW(network.fit(problem.data(), {.batch_size = 0}, state), Error);
  EXPECT_THROW(network.fit(problem.data(), {.validation_rows = {6}}, state), Error);
  EXPECT_THROW(network.fit(problem.data(), {.validation_rows = {2, 1}}, state), Error);

  problem.labels[3] = 2;
  EXPECT_THROW(network.fit(problem.data(), {}, state), Error);
}

}  // namespace
}  // namespace gradmill
