// Pins the results of the tuned kernels, which must be the same for every compiler, instruction set
// and architecture. The checksums were recorded on x86-64; change kernel_id() if one changes.
// compact_test.cc has the checksum for compact inputs.
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/checksum.h"
#include "ml/both_precisions.h"
#include "ml/network/fit.h"
#include "ml/network/packed_network.h"
#include "ml/parameter_bytes.h"
#include "ml/prepared_mlp.h"
#include "ml/random_shard.h"
#include "ml/train_shard.h"
#include "ml/training/server_optimizer.h"

namespace gradmill::ml {
namespace {

template <class T>
class KnownChecksums : public testing::Test {
 protected:
  /// Trains for one round, and appends the weights and their predictions to `results`.
  void train_and_predict() {
    rule.standardization = standardization_of(std::span(&shard, 1));
    const std::string start = initial_parameter_bytes(rule);
    const TrainingResult trained =
        train_shard(rule, prepare_samples(shard, rule), start, {}, 2, {});
    ASSERT_FALSE(trained.diverged);
    const WeightedDelta delta = {trained.delta, shard.rows};
    ServerState state;
    const std::string weights = server_step(
        start, {&delta, 1}, rule.precision, {ServerOptimizer::kMomentum, 0.01, 0.9}, state);

    Predictor predictor(prepared_mlp(rule, weights));
    std::vector<std::uint16_t> classes(shard.rows);
    std::vector<float> probabilities(shard.rows);
    predictor.predict(
        {shard.rows, shard.features, features().data()}, classes.data(), probabilities.data());
    results += trained.delta + weights + bytes_from<std::uint16_t>(classes) +
               bytes_from<float>(probabilities);
  }

  /// Does the same for the network behind the scikit-learn estimators.
  void fit_and_predict(HiddenActivation hidden,
                       OutputActivation output,
                       Solver solver,
                       double weight_range) {
    const std::vector<T> values(features().begin(), features().end());
    const std::vector<std::int32_t> labels(shard.labels.begin(), shard.labels.end());
    std::vector<T> targets(labels.size() * shard.classes);
    for (std::size_t row = 0; row < shard.rows; ++row) {
      targets[row * shard.classes + shard.labels[row]] = 1;
    }
    NetworkData<T> data = {.features = {shard.rows, shard.features, values}};
    if (output == OutputActivation::kSoftmax) {
      data.labels = labels;
    } else {
      data.targets = targets;
    }
    NetworkFit<T> fit = {.spec = {rule.topology.units, hidden, output},
                         .parameters = random_parameters<T>(rule.topology, weight_range, 2),
                         .options = {.solver = solver,
                                     .schedule = RateSchedule::kInverseScaling,
                                     .batch_size = 32,
                                     .max_epochs = 3}};
    advance_network_fit(fit, data, 2, [](const FitHistory&, bool) { return true; });
    ASSERT_EQ(fit.state.history.losses.size(), 3U);

    std::vector<T> outputs(targets.size());
    PackedNetwork<T>(fit.spec, std::span<const T>(fit.parameters))
        .predict(data.features, outputs, 1, {});
    results += bytes_from<T>(fit.parameters) + bytes_from<double>(fit.state.history.losses) +
               bytes_from<T>(outputs);
  }

  void expect_checksum(std::uint64_t in_float, std::uint64_t in_double) const {
    EXPECT_EQ(checksum(results), rule.precision == Precision::kFloat ? in_float : in_double);
  }

  [[nodiscard]] const std::vector<float>& features() const {
    return std::get<std::vector<float>>(shard.values);
  }

  TrainingConfig rule = {.topology = {{9, 70, 13, 5}},
                         .precision = kPrecisionOf<T>,
                         .learning_rate = 0.01,
                         .epochs = 3,
                         .min_loss_change = 0};
  Shard shard = random_shard(75, rule.topology, 1);
  std::string results;
};
TYPED_TEST_SUITE(KnownChecksums, Precisions, PrecisionNames);

TYPED_TEST(KnownChecksums, TrainToAKnownChecksumOnFullBatches) {
  using enum Activation;
  for (const Activation activation : {kRelu, kTanh, kSigmoid, kMlPy}) {
    this->rule.activation = activation;
    this->train_and_predict();
  }
  this->expect_checksum(13881291390143969172U, 10617198923739409168U);
}

TYPED_TEST(KnownChecksums, TrainToAKnownChecksumOnMiniBatches) {
  this->rule.topology.units = {9, 260, 130, 5};
  this->rule.batch_size = 64;
  this->rule.dropout = 0.5;
  this->rule.weight_decay = this->rule.label_smoothing = 0.1;
  this->rule.schedule = Schedule::kOneCycle;
  for (const Optimizer optimizer : {Optimizer::kSgd, Optimizer::kMomentum, Optimizer::kAdam}) {
    this->rule.optimizer = optimizer;
    this->train_and_predict();
  }
  this->expect_checksum(15179856758364426269U, 16547325734299985170U);
}

TYPED_TEST(KnownChecksums, TrainToAKnownChecksumWithEachOutputActivation) {
  for (const Solver solver : {Solver::kSgd, Solver::kAdam}) {
    this->fit_and_predict(HiddenActivation::kIdentity, OutputActivation::kIdentity, solver, 0.2);
    this->fit_and_predict(HiddenActivation::kTanh, OutputActivation::kExp, solver, 0.2);
    this->fit_and_predict(HiddenActivation::kLogistic, OutputActivation::kLogistic, solver, 0.2);
    this->fit_and_predict(HiddenActivation::kRelu, OutputActivation::kSoftmax, solver, 0.2);
  }
  this->expect_checksum(2444859506181328637U, 10688777117337151134U);
}

// A quarter of the initial weights are subnormal, so the result depends on flushing them.
TYPED_TEST(KnownChecksums, TrainToAKnownChecksumFromSubnormalWeights) {
  this->fit_and_predict(HiddenActivation::kRelu,
                        OutputActivation::kSoftmax,
                        Solver::kAdam,
                        4 * std::numeric_limits<TypeParam>::min());
  this->expect_checksum(12770417759271780094U, 12300950903843848827U);
}

}  // namespace
}  // namespace gradmill::ml
