#include "gradmill/network.h"

#include <cmath>
#include <random>

#include <gtest/gtest.h>

#include "gradmill/error.h"
#include "ml/gradient/gradient_reference.h"
#include "ml/network/task.h"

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

TEST(NeuralNetwork, ATaskThatYieldsAfterEveryStepEqualsALocalFit) {
  const NetworkProblem<float> problem({{5, 70, 3}}, 51);
  std::stop_source yield;
  yield.request_stop();
  for (const NetworkFitOptions& options :
       {NetworkFitOptions{
            .dropout = 0.2, .batch_size = 16, .patience = 2, .validation_rows = {1, 5, 7, 20, 50}},
        NetworkFitOptions{.solver = Solver::kSgd,
        .schedule = RateSchedule::kAdaptive,
        .batch_size = 16,
        .shuffle = false,
        .patience = 1,
        .tolerance = 1}}) {
    NeuralNetwork<float> local(problem.spec, 3);
    NeuralNetwork<float> remote = local;
    NetworkFitState<float> state;
    const NetworkTask task = local.make_task(problem.data(), options, state);
    local.fit(problem.data(), options, state);
    ASSERT_TRUE(state.history.converged);
    ASSERT_NE(local.parameters(), remote.parameters());

    std::string fit = task.fit;
    for (std::uint64_t step = 0; step < state.history.steps; ++step) {
      ASSERT_FALSE(ml::summarize_network_fit(fit).finished);
      fit = ml::run_network_task(task.data, fit, {.yield = yield.get_token()}).fit;
    }
    EXPECT_LE(fit.size(), ml::summarize_network_fit(task.fit).bytes_max);
    EXPECT_TRUE(fit == local.make_task(problem.data(), options, state).fit);
    EXPECT_EQ(remote.load_result(fit).history.losses, state.history.losses);
    EXPECT_EQ(remote.parameters(), local.parameters());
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

  NetworkTask task = network.make_task(problem.data(), {}, state);
  for (std::size_t size = 0; size < task.data.size(); ++size) {
    EXPECT_THROW((void)ml::run_network_task(task.data.substr(0, size), task.fit, {}), Error);
  }
  task.fit[task.fit.size() / 2] ^= 1;
  EXPECT_THROW((void)ml::summarize_network_fit(task.fit), Error);

  problem.labels[3] = 2;
  EXPECT_THROW(network.fit(problem.data(), {}, state), Error);
}

}  // namespace
}  // namespace gradmill
