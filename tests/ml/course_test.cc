// Reproduces the published validation errors of the course's letter recognition task exactly, and
// pins the weight hashes of the current kernel id.
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/digest.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/kernel/kernels.h"
#include "ml/letters.h"
#include "ml/train_shard.h"
#include "ml/training/evaluator.h"
#include "ml/training/server_optimizer.h"
#include "support/paths.h"

namespace gradmill::ml {
namespace {

Shard letters(const std::string& name) {
  return ml::read_letters(source_path("data/letters/") + name);
}

struct Run {
  Activation activation = Activation::kRelu;
  std::uint32_t rounds = 0;
  std::uint32_t epochs = 0;
  std::uint32_t hidden = 0;
  int shards = 11;
  Precision precision = Precision::kDouble;
};

struct Outcome {
  std::vector<double> errors;  ///< The validation error after each round.
  std::string parameters;
};

Outcome train(const Run& run) {
  TrainingConfig rule;
  rule.topology.units = {16, run.hidden, 26};
  rule.activation = run.activation;
  rule.precision = run.precision;
  rule.learning_rate = 1e-4;
  rule.epochs = run.epochs;
  std::vector<Samples> shards;
  for (int file = 1; file <= run.shards; ++file) {
    shards.push_back(
        prepare_samples(letters("train_letters" + std::to_string(file) + ".txt"), rule));
  }
  const Shard validation = letters("validate_letters.txt");
  const Samples validation_samples = prepare_samples(validation, rule);
  Outcome outcome;
  outcome.parameters = initial_parameter_bytes(rule);
  ServerState state;
  for (std::uint32_t round = 1; round <= run.rounds; ++round) {
    std::vector<TrainingResult> results;
    std::vector<WeightedDelta> deltas;
    for (std::uint32_t shard = 0; shard < shards.size(); ++shard) {
      results.push_back(
          train_shard(rule, shards[shard], outcome.parameters, {round, run.rounds, shard}, 1, {}));
    }
    for (const TrainingResult& result : results) {
      deltas.push_back({result.delta, 1500});
    }
    outcome.parameters =
        server_step(outcome.parameters, deltas, rule.precision, ServerRule{}, state);
    const double errors =
        errors_of(Evaluator(rule, outcome.parameters, 1).evaluate(validation_samples));
    outcome.errors.push_back(errors / validation.rows);
  }
  return outcome;
}

TEST(Course, MlPy5Rounds15Epochs) {
  EXPECT_EQ(train({Activation::kMlPy, 5, 15, 20}).errors.back(), 0.8054285714285714);
}

TEST(Course, MlPy3Rounds75EpochsOnTheFirstFile) {
  EXPECT_EQ(train({Activation::kMlPy, 3, 75, 20, 1}).errors,
            (std::vector<double>{0.7328571428571429, 0.6582857142857143, 0.5965714285714285}));
}

TEST(Course, Relu5Rounds15Epochs) {
  EXPECT_EQ(train({Activation::kRelu, 5, 15, 20}).errors.back(), 0.7691428571428571);
}

// The positional client's example in its default precision. Equal kernel ids guarantee
// bit-identical results for any instruction set and optimisation level, so change the id whenever
// this digest changes. Training amplifies float rounding: over twelve row orders, the kernels and
// the reference gave errors from 0.362 to 0.410, whereas double stays at 0.379.
TEST(Course, ExampleWeightHashMatchesTheKernelId) {
  const Outcome outcome = train({Activation::kRelu, 3, 75, 24, 11, Precision::kFloat});
  EXPECT_STREQ(kernel_id(), "lanes64-3");
  EXPECT_EQ(sha256(outcome.parameters).hex().substr(0, 16), "00b40ee706c57080");
  EXPECT_NEAR(outcome.errors.back(), 0.38, 0.04);
}

// These longer runs would take minutes under a sanitizer without covering more code.
#ifndef __SANITIZE_ADDRESS__

TEST(Course, MlPy25Rounds15Epochs) {
  EXPECT_EQ(train({Activation::kMlPy, 25, 15, 20}).errors.back(), 0.324);
}

// The second value was recorded with one digit fewer, as 0.4528571428571428.
TEST(Course, MlPy3Rounds75Epochs) {
  EXPECT_EQ(train({Activation::kMlPy, 3, 75, 24}).errors,
            (std::vector<double>{0.6517142857142857, 0.45285714285714285, 0.37}));
}

// Either 1327 or 1328 of the 3500 rows are misclassified, depending on the summation order.
TEST(Course, ExampleInDoublePrecision) {
  const Outcome outcome = train({Activation::kRelu, 3, 75, 24});
  EXPECT_GE(outcome.errors.back(), 1327.0 / 3500);
  EXPECT_LE(outcome.errors.back(), 1328.0 / 3500);
  EXPECT_EQ(sha256(outcome.parameters).hex().substr(0, 16), "d8a5d373fc6785a1");
}

TEST(Course, Relu25Rounds15Epochs) {
  const double error = train({Activation::kRelu, 25, 15, 20}).errors.back();
  EXPECT_GE(error, 0.31);
  EXPECT_LE(error, 0.37);
}

// The published error is 0.27. The learning rate is near the stability limit, so 750 epochs amplify
// rounding: NumPy gives 0.2526 to 0.2749 depending on row order, and this kernel gives 0.2771.
TEST(Course, MlPy15Rounds50Epochs) {
  const double error = train({Activation::kMlPy, 15, 50, 24}).errors.back();
  EXPECT_GE(error, 0.24);
  EXPECT_LE(error, 0.29);
}

#endif

}  // namespace
}  // namespace gradmill::ml
