// Tests the reuse of a Trainer across tasks and jobs.
#include "ml/training/trainer.h"

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "ml/gradient/gradient_kernel.h"
#include "ml/gradients.h"
#include "ml/numerics/aligned.h"
#include "ml/train_shard.h"

namespace gradmill::ml {
namespace {

/// Returns configurations that each differ in a setting that invalidates the cached buffers.
std::vector<TrainingConfig> different_rules() {
  TrainingConfig rule;
  rule.topology.units = {6, 20, 4};
  rule.optimizer = Optimizer::kAdam;
  rule.learning_rate = 0.01;
  rule.batch_size = 8;
  rule.epochs = 2;
  std::vector<TrainingConfig> rules(7, rule);
  rules[1].optimizer = Optimizer::kMomentum;
  rules[2].label_smoothing = 0.2;
  rules[3].activation = Activation::kTanh;
  rules[4].topology.units = {6, 30, 4};
  rules[5].precision = Precision::kDouble;
  rules[6].optimizer = Optimizer::kGd;
  rules[6].learning_rate = 1e-3;
  return rules;
}

TEST(Trainer, IsBitIdenticalToAFreshTrainerPerTask) {
  const Shard shard = random_shard(50, 6, 4, 5);
  Trainer trainer(1);
  for (std::uint32_t round = 1; round <= 2; ++round) {
    for (const TrainingConfig& rule : different_rules()) {
      const Samples samples = prepare_samples(shard, rule);
      const std::string parameters = initial_parameter_bytes(rule);
      const TaskPosition position = {.round = round, .rounds = 2, .shard = 3};
      for (int repeat = 0; repeat < 2; ++repeat) {
        const TrainingResult kept = trainer.train(rule, samples, parameters, position, {});
        const TrainingResult fresh = train_shard(rule, samples, parameters, position, 1, {});
        EXPECT_EQ(kept.delta, fresh.delta);
        EXPECT_EQ(kept.loss, fresh.loss);
      }
    }
  }
}

TEST(LongStep, CanBeCancelled) {
  const TrainingConfig rule = different_rules().front();
  const auto kernel = make_gradient_kernel<float>(rule, 1);
  const SampleRows<float> samples(random_shard(10, rule.topology, 1), rule.standardization);
  const std::vector<std::uint32_t> rows(3 * GradientKernel<float>::kMaxRowsPerPass, 0);
  AlignedArray<float> block(kernel->size());
  AlignedArray<float> negative_gradient(kernel->size());
  kernel->import_parameters(std::vector<float>(parameter_count(rule.topology)), block.data());
  const auto loss = [&] {
    return kernel->batch(samples, rows, block.data(), negative_gradient.data(), [](const auto&) {});
  };
  std::stop_source stop;
  kernel->set_stop_token(stop.get_token());
  const double whole = loss();
  stop.request_stop();
  EXPECT_LT(loss(), whole / 2);
  kernel->set_stop_token({});
  EXPECT_EQ(loss(), whole) << "cancellation must not affect the next task";
}

}  // namespace
}  // namespace gradmill::ml
