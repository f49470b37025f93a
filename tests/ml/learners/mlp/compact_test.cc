#include <cmath>
#include <fstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/checksum.h"
#include "base/error.h"
#include "ml/compact_reference.h"
#include "ml/ensemble/fit_record.h"
#include "ml/ensemble/resumable_fit.h"
#include "ml/gradient/compact_kernel.h"
#include "ml/inputs/input_relevance.h"
#include "ml/parameter_bytes.h"
#include "ml/train_shard.h"
#include "support/paths.h"

namespace gradmill::ml {
namespace {

std::vector<double> compact_parameters(const TrainingConfig& rule) {
  std::vector<double> parameters(member_spec(rule).parameter_size());
  Draw draw(3);
  std::generate(parameters.begin(), parameters.end(), [&] { return draw.between(-0.2, 0.2); });
  return parameters;
}

std::vector<float>& floats_of(Shard& shard) { return std::get<std::vector<float>>(shard.values); }

std::string fitted_record(const TrainingConfig& rule,
                          const Shard& shard,
                          const FitSpec& spec,
                          int threads = 1) {
  return run_fit(rule, prepare_samples(shard, rule), encode_fit_request({spec}), "", {threads})
      .training.delta;
}

void expect_reference_steps(TrainingConfig rule, std::uint32_t rows) {
  const Shard shard = compact_shard(rows, rule);
  rule.standardization = standardization_of(std::span(&shard, 1));
  const std::vector<double> start = compact_parameters(rule);
  CompactReference reference(rule, start);
  for (std::uint32_t epoch = 0; epoch < rule.epochs; ++epoch) {
    reference.step(shard);
  }
  const std::vector<double> delta = parameters_from<double>(
      train_shard(rule, prepare_samples(shard, rule), bytes_from<double>(start), {}, 1, {}).delta);
  ASSERT_EQ(delta.size(), start.size());
  for (std::size_t k = 0; k < delta.size(); ++k) {
    ASSERT_NEAR(start[k] + delta[k], reference.parameters()[k], 1e-8) << k;
  }
}

TEST(CompactRows, TrainLikeTheReference) {
  for (const std::uint32_t bins : {2U, 35U}) {  // Without and with summation by parts.
    TrainingConfig rule = compact_rule(bins);
    expect_reference_steps(rule, 37);
    rule.activation = Activation::kTanh;
    rule.objective = Objective::kSquaredError;
    for (const Link link : {Link::kIdentity, Link::kLog, Link::kLogit}) {
      rule.output.link = link;
      expect_reference_steps(rule, 37);
    }
  }
}

TEST(CompactRows, TrainLikeTheReferenceWhenABatchTakesTwoPasses) {
  TrainingConfig rule = compact_rule();
  rule.topology.units[1] = 5;
  rule.input_scale_rate = rule.input_l1 = 0;
  expect_reference_steps(rule, 1100);
}

TEST(CompactRows, TrainPeriodicEmbeddingsLikeTheReference) {
  expect_reference_steps(periodic_rule(1, 1), 37);
  TrainingConfig rule =
      periodic_rule(23, 3);  // The outputs cross a panel, and end within a vector.
  expect_reference_steps(rule, 37);
  rule.topology.units[1] = 5;
  expect_reference_steps(rule, 1100);
}

// periodic_gradients.py has the same network.
TEST(PeriodicEmbeddings, HaveTheGradientOfPyTorch) {
  const InputField number = {InputEncoding::kPeriodic};
  const TrainingConfig rule = {.topology = {{6, 3, 2}},
                               .activation = Activation::kTanh,
                               .precision = Precision::kDouble,
                               .optimizer = Optimizer::kSgd,
                               .learning_rate = 1,
                               .epochs = 1,
                               .batch_size = 5,
                               .inputs = {.fields = {number, number}, .periodic_width = 2}};
  Shard shard = compact_shard(5, rule);
  floats_of(shard) = {-2, -1.5, -1, -0.5, 0, 0.5, 1, 1.5, 2, 2.5};
  shard.labels = {0, 1, 0, 1, 0};
  std::vector<double> start(member_spec(rule).parameter_size());
  for (std::size_t k = 0; k < start.size(); ++k) {
    start[k] = std::sin(static_cast<double>(k));
  }
  const std::vector<double> delta = parameters_from<double>(
      train_shard(rule, prepare_samples(shard, rule), bytes_from<double>(start), {}, 1, {}).delta);
  std::ifstream gradients(source_path("tests/data/periodic_gradients.txt"));
  for (std::size_t k = 0; k < delta.size(); ++k) {
    double gradient = 0;
    ASSERT_TRUE(gradients >> gradient);
    const double rate = k + 4 * kFrequencies < delta.size() ? 1 : 0.3;  // Lower for the weights.
    EXPECT_NEAR(delta[k], -rate * gradient, 1e-11) << k;
  }
}

void expect_reference_predictions(const TrainingConfig& rule) {
  Shard shard = compact_shard(150, rule);
  floats_of(shard)[0] = 3e38F;
  CompactReference reference(rule, compact_parameters(rule));
  const std::vector<float> flat(reference.parameters().begin(), reference.parameters().end());
  CompactKernel<float> bulk(member_spec(rule), rule.activation);
  const AlignedArray<float> prepared = bulk.prepare(flat);
  std::vector<float> all(std::size_t{shard.rows} * 3);
  bulk.raw_outputs(
      {floats_of(shard).data(), shard.features}, shard.rows, prepared.data(), all.data());
  for (const Kernels* const set : runnable_kernels()) {
    CompactKernel<float> kernel(member_spec(rule), rule.activation, *set);
    for (std::size_t row = 0; row < shard.rows; ++row) {
      const std::vector<double> expected = reference.outputs(shard, row);
      std::vector<float> single_row(3);
      kernel.raw_outputs({&floats_of(shard)[row * shard.features], shard.features},
                         1,
                         prepared.data(),
                         single_row.data());
      for (std::size_t k = 0; k < 3; ++k) {
        ASSERT_NEAR(single_row[k], expected[k], 1e-5) << row;
        ASSERT_EQ(single_row[k], all[row * 3 + k]) << set->name;
      }
    }
  }
}

TEST(CompactRows, PredictLikeTheReferenceInAnyBatchAndInstructionSet) {
  expect_reference_predictions(compact_rule());
  expect_reference_predictions(periodic_rule(23, 3));
}

TEST(CompactRows, ExpandAdjacentNumbersLikeTheReference) {
  for (const std::size_t numbers : {2U, 16U, 37U}) {
    TrainingConfig rule = compact_rule();
    rule.inputs.fields.insert(rule.inputs.fields.begin() + 1, numbers, {InputEncoding::kNumber});
    rule.topology.units.front() = rule.inputs.dense_inputs();
    expect_reference_predictions(rule);
    expect_reference_steps(rule, 37);
  }
}

// CMakeLists.txt runs this test with each instruction set.
TEST(CompactRows, TrainToAKnownChecksumWithAnyThreadCount) {
  TrainingConfig rule = compact_rule();
  rule.precision = Precision::kFloat;
  rule.topology.units[1] = 700;
  rule.epochs = rule.members = 2;
  rule.dropout = rule.category_dropout = rule.text_dropout = 0.25;
  ASSERT_TRUE(is_threaded(rule.topology, 600));
  TrainingConfig periodic = rule;
  periodic.inputs = periodic_rule(7, 3).inputs;
  periodic.topology.units.front() = periodic.inputs.dense_inputs();
  for (const int threads : {1, 3}) {
    const std::string record = fitted_record(rule, compact_shard(1200, rule), {}, threads);
    EXPECT_EQ(checksum(decode_fit_record(record).parameters), 449207663703365584U);
    const std::string other = fitted_record(periodic, compact_shard(1200, periodic), {}, threads);
    EXPECT_EQ(checksum(decode_fit_record(other).parameters), 18429189182909551243U);
  }
}

TEST(CompactRows, FitPredictsItsHeldOutBlocksWithoutReadingTheirLabels) {
  TrainingConfig rule = compact_rule();
  rule.members = 3;
  rule.epochs = 1;
  rule.relevance_power = 1;
  rule.category_dropout = rule.text_dropout = 0.5;
  Shard shard = compact_shard(90, rule);
  for (std::uint32_t row = 0; row < shard.rows; ++row) {
    shard.blocks.push_back(static_cast<std::uint8_t>(row / 15));
    shard.labels[row] = shard.value(row, 0) > 0 ? 1 : 0;
  }
  const FitSpec refit = {.fold = 1, .refit_epoch = 1};
  const std::string refitted = fitted_record(rule, shard, refit);
  const std::string bytes = fitted_record(rule, shard, {.fold = 1});
  const FitRecord record = decode_fit_record(bytes);
  ASSERT_EQ(record.held_out.rows.size(), 30U);
  CompactReference reference(rule, parameters_from<double>(record.parameters));
  for (std::size_t n = 0; n < 30; ++n) {
    const std::uint32_t row = record.held_out.rows[n];
    EXPECT_EQ(row / 15 % 3, 1U);
    EXPECT_EQ(record.held_out.truth[n], shard.labels[row]);
    EXPECT_NEAR(record.held_out.outputs[n * 3], reference.outputs(shard, row)[0], 1e-10);
    shard.labels[row] = 2;
  }
  EXPECT_TRUE(decode_fit_record(fitted_record(rule, shard, {.fold = 1})).parameters ==
              record.parameters);
  EXPECT_TRUE(fitted_record(rule, shard, refit) != refitted);
}

TEST(InputLayout, RoundTripsThroughTextAndRejectsInvalidFields) {
  using enum InputEncoding;
  for (const InputLayout& layout : {periodic_rule(2, 3).inputs, InputLayout()}) {
    EXPECT_TRUE(InputLayout::from_text(layout.text()) == layout);
  }
  for (const InputField& field : std::vector<InputField>{{kBag, 3, 5},
                                                         {kNumber, 0},
                                                         {kNumber, 1, 0, {1, 1}},
                                                         {kIgnored, 1, 0, {1, 2}},
                                                         {kCode, 1, 5},
                                                         {kPeriodic},
                                                         {kOneHot, 1, 70'000}}) {
    const std::string text = InputLayout{.fields = {field}}.text();
    EXPECT_THROW((void)InputLayout::from_text(text), Error) << text;
  }
  EXPECT_THROW((void)InputLayout::from_text("[1]"), Error);
}

TEST(Link, LossMatchesItsGradientAndPredictionsAreBounded) {
  for (std::size_t n = 0; n < kLinkNames.size(); ++n) {
    const auto link = static_cast<Link>(n);
    for (const double z : {-20.0, -1.0, 0.5, 12.0}) {
      const double slope =
          (link_loss(link, 1, z + 1e-4).loss - link_loss(link, 1, z - 1e-4).loss) / 2e-4;
      EXPECT_NEAR(link_loss(link, 1, z).negative_gradient, -slope, 1e-6);
      EXPECT_GT(link_loss(link, 1, z).curvature, 0);
      EXPECT_TRUE(std::isfinite(link_loss(link, 0, z).loss));
    }
    EXPECT_TRUE(std::isnan(OutputTransform{link}.apply(HUGE_VAL, 1, 1)));
  }
  EXPECT_NEAR(OutputTransform{Link::kLog}.apply(2, 5, 7), 5 * std::exp(2), 1e-10);
  EXPECT_EQ((OutputTransform{Link::kLog, 0, 9}.apply(1e9, 5, 7)), 9);
  EXPECT_EQ((OutputTransform{Link::kIdentity, 0, 9}.apply(-1, 5, 7)), 0);
}

/// Two numbers with their codes. The target depends only on the parity of the first.
class LabelStatistics : public testing::Test {
 protected:
  LabelStatistics() {
    const InputField number = {InputEncoding::kNumber};
    const InputField code = {InputEncoding::kCode, 1, 60};
    layout = {{number, code, number, code}, 3, 2};
    shard = compact_shard(
        400, {.topology = {{6, 1}}, .objective = Objective::kSquaredError, .inputs = layout});
    Draw draw(4);
    for (std::uint32_t row = 0; row < shard.rows; ++row) {
      float* const values = &floats_of(shard)[std::size_t{row} * 4];
      const std::uint32_t id = 1 + draw.below(60);
      values[0] = values[1] = static_cast<float>(id);
      values[2] = values[3] = static_cast<float>(1 + draw.below(60));
      shard.targets[row] = std::pow(10, id % 2 * 3 + draw.below(4));
      rows.push_back(row);
    }
  }

  InputLayout layout;
  Shard shard;
  std::vector<std::uint32_t> rows;
};

TEST_F(LabelStatistics, RelevanceSinglesOutTheInformativeColumn) {
  const SampleRows<float> samples(shard, {}, true);
  const std::vector<float> factors = input_relevance(layout, {samples, rows, 1}, 1);
  ASSERT_EQ(factors.size(), 6U);
  for (std::size_t k = 0; k < 6; ++k) {
    EXPECT_NEAR(factors[k], k == 1 || k == 2 ? 2 : 0.1, 0.01) << k;
  }
}

}  // namespace
}  // namespace gradmill::ml
