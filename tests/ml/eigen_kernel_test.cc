// Training and prediction with the Eigen kernel. gradient_reference_test.cc checks its gradients.
#include "ml/gradient/eigen_kernel.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/digest.h"
#include "ml/both_precisions.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/gradients.h"
#include "ml/kernel/kernels.h"
#include "ml/parameter_bytes.h"
#include "ml/prepared_mlp.h"
#include "ml/train_shard.h"
#include "ml/training/evaluator.h"

namespace gradmill::ml {
namespace {

template <class T>
class EigenKernelTest : public testing::Test {
 protected:
  EigenKernelTest() { choose_kernel(KernelChoice::kEigen); }
  ~EigenKernelTest() override { choose_kernel(KernelChoice::kGradmill); }

  /// Returns one training rule per optimiser.
  static std::vector<TrainingConfig> rules() {
    std::vector<TrainingConfig> rules;
    for (const Optimizer optimizer :
         {Optimizer::kGd, Optimizer::kSgd, Optimizer::kMomentum, Optimizer::kAdam}) {
      const bool is_full = optimizer == Optimizer::kGd;
      TrainingConfig rule;
      rule.topology.units = {6, 20, 9, 4};
      rule.activation = kActivations[rules.size() % 3];
      rule.precision = kPrecisionOf<T>;
      rule.optimizer = optimizer;
      rule.learning_rate = is_full ? 1e-4 : 1e-2;
      rule.epochs = 3;
      rule.batch_size = is_full ? 0 : 200;
      rule.weight_decay = is_full ? 0 : 0.01;
      rule.label_smoothing = is_full ? 0 : 0.1;
      rule.min_loss_change = 0;
      rules.push_back(rule);
    }
    return rules;
  }

  TrainingResult train(const TrainingConfig& rule, int threads = 1) const {
    const std::string start = bytes_from<T>(scaled_parameters<T>(rule.topology, 2));
    return train_shard(rule, prepare_samples(shard_, rule), start, {}, threads, {});
  }

  const Shard shard_ = random_shard(700, 6, 4, 1);
};
TYPED_TEST_SUITE(EigenKernelTest, Precisions, PrecisionNames);

TYPED_TEST(EigenKernelTest, MatchesTheTunedKernelUpToRounding) {
  for (const TrainingConfig& rule : this->rules()) {
    choose_kernel(KernelChoice::kEigen);
    const TrainingResult by_eigen = this->train(rule);
    choose_kernel(KernelChoice::kGradmill);
    const TrainingResult by_tuned = this->train(rule);
    EXPECT_EQ(by_eigen.steps, by_tuned.steps);
    const double precision = std::sqrt(std::numeric_limits<TypeParam>::epsilon());
    EXPECT_NEAR(by_eigen.loss, by_tuned.loss, precision * by_tuned.loss);
    const auto delta = parameters_from<TypeParam>(by_eigen.delta);
    const auto expected = parameters_from<TypeParam>(by_tuned.delta);
    ASSERT_EQ(delta.size(), expected.size());
    for (std::size_t k = 0; k < delta.size(); ++k) {
      ASSERT_NEAR(delta[k], expected[k], 10 * precision)
          << "optimizer " << static_cast<int>(rule.optimizer) << ", parameter " << k;
    }
  }
}

TYPED_TEST(EigenKernelTest, IsBitIdenticalForAnyThreadCount) {
  for (const TrainingConfig& rule : this->rules()) {
    const TrainingResult alone = this->train(rule);
    EXPECT_FALSE(alone.delta.empty());
    for (const int threads : {2, 3}) {
      const TrainingResult together = this->train(rule, threads);
      EXPECT_EQ(together.delta, alone.delta) << threads;
      EXPECT_EQ(together.loss, alone.loss) << threads;
    }
  }
}

// Equal kernel ids promise bit-identical results. The KernelChoice tests repeat this for each set.
TYPED_TEST(EigenKernelTest, MatchesTheGoldenHashOfItsKernelId) {
  using Hashes = std::pair<std::string, std::string>;  // In float and in double.
  const std::map<std::string, Hashes> golden = {
      {"eigen-3.5.0-sse2", {"e24150929da2c4e2", "30b820bcafa6dcf4"}},  // Eigen 5.0 calls itself so.
      {"eigen-3.5.0-avx2", {"b885279833d446f7", "f0d878b386784ab7"}},
      {"eigen-3.4.0-sse2", {"f417403311993ca9", "30b820bcafa6dcf4"}},
      {"eigen-3.4.0-avx2", {"43bf2cefef4408ea", "f0d878b386784ab7"}},
      {"eigen-3.4.0-avx512", {"405024e3009db8c8", "ee0fa85e337ffcf4"}}};
  const auto found = golden.find(kernel_id());
  if (found == golden.end()) {
    GTEST_SKIP() << "no hashes are recorded for " << kernel_id();
  }
  std::string deltas;
  for (const TrainingConfig& rule : this->rules()) {
    deltas += this->train(rule).delta;
  }
  const auto& [in_float, in_double] = found->second;
  EXPECT_EQ(sha256(deltas).hex().substr(0, 16),
            kPrecisionOf<TypeParam> == Precision::kFloat ? in_float : in_double);
}

TYPED_TEST(EigenKernelTest, PredictsTheSameProbabilitiesAsTheTunedKernel) {
  TrainingConfig network;
  network.topology.units = {6, 10, 4};
  network.precision = kPrecisionOf<TypeParam>;
  const std::string bytes =
      bytes_from<TypeParam>(scaled_parameters<TypeParam>(network.topology, 3));
  const auto probabilities = [&](KernelChoice kernel) {
    choose_kernel(kernel);
    std::vector<double> result(5 * 4);
    Predictor(prepared_mlp(network, bytes))
        .predict_outputs({5, 6, std::get<std::vector<float>>(this->shard_.values).data()},
                         result.data());
    return result;
  };
  const std::vector<double> expected = probabilities(KernelChoice::kGradmill);
  const std::vector<double> actual = probabilities(KernelChoice::kEigen);
  for (std::size_t k = 0; k < expected.size(); ++k) {
    EXPECT_NEAR(actual[k], expected[k], 1e-5) << k;
  }
}

// Serving batches unrelated requests together.
TYPED_TEST(EigenKernelTest, PredictsIndependentlyOfTheBatch) {
  for (const std::vector<std::uint32_t>& units :
       {std::vector<std::uint32_t>{6, 4}, {1, 2}, {6, 33, 70, 4}, {400, 65, 26}}) {
    TrainingConfig network;
    network.topology.units = units;
    network.activation = Activation::kTanh;
    network.precision = kPrecisionOf<TypeParam>;
    const std::string bytes =
        bytes_from<TypeParam>(scaled_parameters<TypeParam>(network.topology, 3));
    const Shard shard = random_shard(300, network.topology, 4);
    Predictor predictor(prepared_mlp(network, bytes));
    const auto predict = [&](std::uint32_t at_once) {
      std::vector<std::uint16_t> classes(shard.rows);
      std::vector<float> probabilities(shard.rows);
      for (std::uint32_t first = 0; first < shard.rows; first += at_once) {
        const float* const values = &std::get<std::vector<float>>(shard.values)[first * units[0]];
        predictor.predict({std::min(at_once, shard.rows - first), units[0], values},
                          &classes[first],
                          &probabilities[first]);
      }
      return std::pair(classes, probabilities);
    };
    const auto alone = predict(1);
    for (const std::uint32_t at_once : {2U, 31U, 33U, 127U, 129U, 300U}) {
      EXPECT_EQ(predict(at_once), alone) << at_once;
    }
    TrainingConfig rule;
    rule.topology = network.topology;
    rule.activation = network.activation;
    rule.precision = network.precision;
    Evaluator evaluator(rule, bytes, 2);
    const std::vector<EvaluatedRow> rows = evaluator.evaluate(prepare_samples(shard, rule));
    for (std::size_t row = 0; row < rows.size(); ++row) {
      ASSERT_EQ(rows[row].predicted, alone.first[row]);
    }
  }
}

TYPED_TEST(EigenKernelTest, CountsTheSameErrorsAsTheReference) {
  for (const Activation activation : kActivations) {
    TrainingConfig rule;
    rule.topology.units = {6, 10, 7};
    rule.activation = activation;
    rule.precision = kPrecisionOf<TypeParam>;
    const auto parameters = scaled_parameters<TypeParam>(rule.topology, 5);
    const Shard shard = random_shard(1100, rule.topology, 6);
    Evaluator evaluator(rule, bytes_from<TypeParam>(parameters), 1);
    EXPECT_EQ(
        errors_of(evaluator.evaluate(prepare_samples(shard, rule))),
        count_errors_reference<TypeParam>(rule.topology, activation, shard, std::span(parameters)));
  }
}

TYPED_TEST(EigenKernelTest, DetectsNonFiniteValues) {
  constexpr auto kInfinity = std::numeric_limits<TypeParam>::infinity();
  constexpr auto kNan = std::numeric_limits<TypeParam>::quiet_NaN();
  for (TrainingConfig rule : this->rules()) {
    rule.activation = Activation::kRelu;
    rule.learning_rate = sizeof(TypeParam) == sizeof(double) ? 1e300 : 1e37;
    EXPECT_TRUE(this->train(rule).diverged) << static_cast<int>(rule.optimizer);
    for (const Activation activation : kActivations) {
      rule.activation = activation;
      for (const TypeParam wrong : {kInfinity, kNan}) {
        const std::vector<TypeParam> parameters(parameter_count(rule.topology), wrong);
        Evaluator evaluator(rule, bytes_from<TypeParam>(parameters), 1);
        for (const EvaluatedRow& row : evaluator.evaluate(prepare_samples(this->shard_, rule))) {
          ASSERT_EQ(row.predicted, -1) << name_of(activation) << ", " << wrong;
        }
      }
    }
  }
}

TEST(KernelChoice, ChangesTheKernelId) {
  const std::string ours = kernel_id();
  choose_kernel(KernelChoice::kEigen);
  EXPECT_TRUE(std::string(kernel_id()).starts_with("eigen-3.")) << kernel_id();
  choose_kernel(KernelChoice::kGradmill);
  EXPECT_EQ(kernel_id(), ours);
}

TEST(Kernels, HaveADifferentEigenIdInEachSet) {
  std::set<std::string> ids;
  for (const Kernels* const set : runnable_kernels()) {
    EXPECT_TRUE(ids.insert(set->eigen->id).second) << set->eigen->id;
  }
}

}  // namespace
}  // namespace gradmill::ml
