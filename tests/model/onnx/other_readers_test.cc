// Interoperability tests: OpenCV runs exported ONNX models.
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/durable_file.h"
#include "ml/inference/predictor.h"
#include "ml/letters.h"
#include "ml/standardization.h"
#include "ml/train_shard.h"
#include "ml/training/evaluator.h"
#include "ml/training/server_optimizer.h"
#include "model/exchange/model_format.h"
#include "model/formats/small_model.h"
#include "model/onnx/onnx_file.h"
#include "support/paths.h"
#include "table/table_file.h"

namespace gradmill::exchange {
namespace {

using namespace formats;

/// Returns data/letters as one shard per file. The last shard is the validation set.
const std::vector<ml::Shard>& letters() {
  static const std::vector<ml::Shard> shards = [] {
    std::vector<std::string> names;
    for (int k = 1; k <= 11; ++k) {
      names.push_back("train_letters" + std::to_string(k) + ".txt");
    }
    names.emplace_back("validate_letters.txt");
    std::vector<ml::Shard> read;
    for (const std::string& name : names) {
      const std::string path = source_path("data/letters/") + name;
      read.push_back(ml::read_letters(path));
    }
    return read;
  }();
  return shards;
}

ml::TrainingConfig rule_with(ml::Activation activation, ml::Precision precision, bool standardize) {
  ml::TrainingConfig rule;
  rule.topology.units = {16, 24, 26};
  if (activation == ml::Activation::kTanh) {
    rule.topology.units = {16, 48, 24, 26};
  }
  rule.activation = activation;
  rule.precision = precision;
  rule.optimizer = ml::Optimizer::kAdam;
  rule.learning_rate = 0.01;
  rule.epochs = 1;
  rule.batch_size = 64;
  if (standardize) {
    rule.standardization = ml::standardization_of(letters());
  }
  return rule;
}

/// Trains a model with one sequential pass over the training shards.
ModelFile trained(const ml::TrainingConfig& rule) {
  std::string weights = ml::initial_parameter_bytes(rule);
  ml::ServerState state;
  for (std::uint32_t k = 0; k < 11; ++k) {
    const ml::Samples samples = ml::prepare_samples(letters()[k], rule);
    const ml::TrainingResult result =
        ml::train_shard(rule, samples, weights, {k + 1, 11, k}, 1, {});
    const std::vector<ml::WeightedDelta> deltas = {{result.delta, letters()[k].rows}};
    weights = ml::server_step(weights, deltas, rule.precision, {}, state);
  }
  ModelFile model = mlp_model(rule, weights);
  model.metadata = {{"job", "\xC3\xA4"}};
  return model;
}

/// Returns the output `name` that OpenCV computes from the shard's raw features, row by row.
std::vector<float> opencv_outputs(const std::string& onnx,
                                  const std::string& name,
                                  const ml::Shard& shard) {
  std::vector<float> rows;
  for (std::uint32_t row = 0; row < shard.rows; ++row) {
    for (std::uint32_t column = 0; column < shard.features; ++column) {
      rows.push_back(shard.value(row, column));
    }
  }
  const table::TableFile model(onnx);
  const table::TableFile input(
      {reinterpret_cast<const char*>(rows.data()), rows.size() * sizeof(float)});
  const table::TableFile output("");
  const std::string command = fmt::format(
      "cd '{}' && build/opencv/bin/python tests/model/onnx/run_opencv.py '{}' {} {} '{}' '{}'",
      source_path(""),
      model.path(),
      name,
      shard.features,
      input.path(),
      output.path());
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the test has one thread.
  EXPECT_EQ(std::system(command.c_str()), 0);
  const std::string bytes = read_file(output.path(), 1U << 24U);
  std::vector<float> outputs(bytes.size() / sizeof(float));
  std::memcpy(outputs.data(), bytes.data(), bytes.size());
  return outputs;
}

/// Returns `shard` with each label replaced by the row's most probable class.
ml::Shard labelled(ml::Shard shard, const std::vector<float>& probabilities) {
  EXPECT_EQ(probabilities.size(), std::size_t{shard.rows} * 26);
  for (std::size_t row = 0; row < probabilities.size() / 26; ++row) {
    const float* const first = &probabilities[row * 26];
    EXPECT_NEAR(std::accumulate(first, first + 26, 0.0), 1, 1e-5);
    shard.labels.at(row) = static_cast<std::uint16_t>(std::max_element(first, first + 26) - first);
  }
  shard.classes = 26;
  return shard;
}

/// Checks that OpenCV and gradmill predict the same class for every row of the letters data.
void expect_same_classes(const ml::TrainingConfig& rule, double errors_max) {
  const ModelFile model = trained(rule);
  const std::string file = encode_onnx(model);
  ml::Evaluator evaluator(rule, parameters_of(model), 1);
  double errors = 0;
  double differences = 0;
  for (const ml::Shard& shard : letters()) {
    const ml::Shard theirs = labelled(shard, opencv_outputs(file, "probabilities", shard));
    differences += ml::errors_of(evaluator.evaluate(ml::prepare_samples(theirs, rule)));
    errors += ml::errors_of(evaluator.evaluate(ml::prepare_samples(shard, rule)));
  }
  EXPECT_EQ(differences, 0);
  EXPECT_LT(errors, errors_max);  // Rules out a model that always predicts the same class.
}

TEST(OpenCv, PredictsTheSameRegressionValues) {
  ml::TrainingConfig rule;
  rule.topology = {{16, 30, 2}};
  rule.objective = ml::Objective::kSquaredError;
  rule.activation = ml::Activation::kTanh;
  rule.standardization.mean.assign(18, 3);
  rule.standardization.deviation.assign(18, 7);
  const ModelFile model = mlp_model(rule, ml::initial_parameter_bytes(rule));
  const std::string file = encode_onnx(model);
  const ml::Shard shard = letters().front();
  const std::vector<float> theirs = opencv_outputs(file, "predictions", shard);
  ml::Predictor predictor(model.problem, model.members);
  std::vector<double> ours(std::size_t{shard.rows} * 2);
  predictor.predict_outputs(
      {shard.rows, 16, std::get<std::vector<std::uint8_t>>(shard.values).data()}, ours.data());
  for (std::uint32_t row = 0; row < shard.rows; ++row) {
    for (std::uint32_t k = 0; k < 2; ++k) {
      ASSERT_NEAR(theirs.at(2 * row + k), ours[2 * row + k], 1e-3);
    }
  }
}

TEST(OpenCv, PredictsTheSameClassesWithRelu) {
  expect_same_classes(rule_with(ml::Activation::kRelu, ml::Precision::kFloat, true), 10'000);
}

TEST(OpenCv, PredictsTheSameClassesWithTanhInTwoLayers) {
  expect_same_classes(rule_with(ml::Activation::kTanh, ml::Precision::kFloat, true), 10'000);
}

TEST(OpenCv, PredictsTheSameClassesWithSigmoidOnRawFeatures) {
  expect_same_classes(rule_with(ml::Activation::kSigmoid, ml::Precision::kFloat, false), 10'000);
}

TEST(OpenCv, PredictsTheSameClassesWithoutAnActivation) {
  expect_same_classes(rule_with(ml::Activation::kMlPy, ml::Precision::kFloat, true), 10'000);
}

TEST(OpenCv, PredictsTheSameClassesForADoublePrecisionModel) {
  expect_same_classes(rule_with(ml::Activation::kRelu, ml::Precision::kDouble, true), 10'000);
}

}  // namespace
}  // namespace gradmill::exchange
