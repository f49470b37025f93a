// Checks that every instruction set supported by this CPU is bit-identical to the baseline set.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <limits>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "ml/both_precisions.h"
#include "ml/gradients.h"
#include "ml/numerics/flush_subnormals.h"
#include "ml/parameter_bytes.h"
#include "ml/training/optimizer.h"

namespace gradmill::ml {
namespace {

using Units = std::vector<std::uint32_t>;

// ctest runs this test once for each value of GRADMILL_KERNEL.
TEST(Kernels, DefaultToTheBestSetUnlessTheEnvironmentOverrides) {
  std::vector<std::string> names;
  for (const Kernels* const set : runnable_kernels()) {
    names.emplace_back(set->name);
  }
  ASSERT_FALSE(names.empty());
  EXPECT_EQ(names.front(), "baseline");
  const char* const wanted = std::getenv("GRADMILL_KERNEL");  // NOLINT(concurrency-mt-unsafe)
  const bool has_wanted =
      wanted != nullptr && std::find(names.begin(), names.end(), wanted) != names.end();
  EXPECT_EQ(kernels().name, has_wanted ? std::string(wanted) : names.back());
}

template <class T>
class KernelSetsTest : public testing::Test {
 protected:
  /// Calls check(set) for every kernel set except the baseline.
  template <class F>
  static void for_each_other_set(const F& check) {
    for (const Kernels* const set : runnable_kernels().subspan(1)) {
      SCOPED_TRACE(set->name);
      check(*set);
    }
  }
  static const Kernels& baseline() { return *runnable_kernels().front(); }
};
TYPED_TEST_SUITE(KernelSetsTest, Precisions, PrecisionNames);

const std::vector<Units>& shapes() {
  static const std::vector<Units> kShapes = {{16, 24, 26},
                                             {1, 1, 2},
                                             {9, 31, 4},
                                             {5, 17, 12, 33, 3},
                                             {7, 5},
                                             {3, 300, 2},
                                             {97, 63, 65, 129}};
  return kShapes;
}

TYPED_TEST(KernelSetsTest, BlockKernelIsBitIdentical) {
  for (const Units& units : shapes()) {
    for (const Activation activation : kActivations) {
      const Net net{{units}, activation};
      SCOPED_TRACE(name_of(net, 401));
      const Shard shard = random_shard(401, net.topology, 1);
      const auto parameters = scaled_parameters<TypeParam>(net.topology, 2);
      const auto plain = block_gradient<TypeParam>(net, shard, parameters, 1, this->baseline());
      const SampleBlocks<TypeParam> samples(shard, {});
      const auto classes = [&](const Kernels& set) {
        BlockKernel<TypeParam> kernel(net.topology, activation, 1, set);
        return predicted_classes(kernel, samples, parameters);
      };
      const std::vector<std::int32_t> plain_classes = classes(this->baseline());
      this->for_each_other_set([&](const Kernels& set) {
        EXPECT_EQ(block_gradient<TypeParam>(net, shard, parameters, 1, set), plain);
        EXPECT_EQ(classes(set), plain_classes);
      });
    }
  }
}

TYPED_TEST(KernelSetsTest, BatchKernelIsBitIdentical) {
  for (const Units& units : shapes()) {
    for (const Activation activation : kActivations) {
      const Net net{{units}, activation, 0.1};
      const Shard shard = random_shard(150, net.topology, 3);
      const auto parameters = scaled_parameters<TypeParam>(net.topology, 4);
      for (const std::uint32_t rows : {1U, 17U, 150U}) {
        SCOPED_TRACE(name_of(net, rows));
        std::vector<std::uint32_t> batch = all_rows(shard);
        batch.resize(rows);
        const auto plain =
            batch_gradient<TypeParam>(net, shard, batch, parameters, 1, this->baseline());
        this->for_each_other_set([&](const Kernels& set) {
          EXPECT_EQ(batch_gradient<TypeParam>(net, shard, batch, parameters, 1, set), plain);
        });
      }
    }
  }
}

TYPED_TEST(KernelSetsTest, BatchKernelIsBitIdenticalWithDropout) {
  for (const Units& units : shapes()) {
    const Net net{{units}, Activation::kSigmoid, 0.1, Dropout(0.4, 1, 2, 3)};
    const Shard shard = random_shard(70, net.topology, 3);
    const auto parameters = scaled_parameters<TypeParam>(net.topology, 4);
    const auto plain =
        batch_gradient<TypeParam>(net, shard, all_rows(shard), parameters, 1, this->baseline());
    this->for_each_other_set([&](const Kernels& set) {
      EXPECT_EQ(batch_gradient<TypeParam>(net, shard, all_rows(shard), parameters, 1, set), plain);
    });
  }
}

// These sizes span several panels, cache blocks and gradient chunks.
TYPED_TEST(KernelSetsTest, BatchKernelIsBitIdenticalForLargeInnerDimensions) {
  const Net net{{{259, 140, 3}}, Activation::kTanh, 0.1};
  const Shard shard = random_shard(300, net.topology, 5);
  const auto parameters = scaled_parameters<TypeParam>(net.topology, 6);
  const auto plain =
      batch_gradient<TypeParam>(net, shard, all_rows(shard), parameters, 1, this->baseline());
  this->for_each_other_set([&](const Kernels& set) {
    EXPECT_EQ(batch_gradient<TypeParam>(net, shard, all_rows(shard), parameters, 1, set), plain);
  });
}

TYPED_TEST(KernelSetsTest, OverflowGivesANonFiniteLossInEverySet) {
  const Net net{{{3, 5, 2}}};
  const Shard shard = random_shard(20, net.topology, 7);
  std::vector<TypeParam> parameters(parameter_count(net.topology),
                                    std::numeric_limits<TypeParam>::max());
  for (const Kernels* const set : runnable_kernels()) {
    const auto batch = batch_gradient<TypeParam>(net, shard, {0, 1}, parameters, 1, *set);
    const auto block = block_gradient<TypeParam>(net, shard, parameters, 1, *set);
    EXPECT_FALSE(std::isfinite(batch.loss)) << set->name;
    EXPECT_FALSE(std::isfinite(block.loss)) << set->name;
  }
}

/// Returns the parameter bytes after 20 steps with random gradients of widely varying magnitude.
template <class T>
std::string after_steps(Optimizer optimizer, const Kernels& set) {
  constexpr std::size_t kSize = 10 * kLaneBytes;
  TrainingConfig rule;
  rule.optimizer = optimizer;
  rule.learning_rate = 0.01;
  rule.weight_decay = 0.1;
  BatchOptimizer<T> steps(rule.optimizer, kSize, set);
  steps.start(rule);
  AlignedArray<T> parameters(kSize);
  AlignedArray<T> negative_gradient(kSize);
  Draw draw(8);
  for (T& parameter : parameters.span()) {
    parameter = static_cast<T>(draw.between(-1, 1));
  }
  const FlushSubnormals flush;  // As in training.
  for (std::size_t step = 0; step < 20; ++step) {
    for (T& value : negative_gradient.span()) {
      value = static_cast<T>(draw.between(-1, 1) * std::exp2(draw.between(-140, 30)));
    }
    steps.begin_step(1 - 0.04 * static_cast<double>(step), 1 + step);
    steps.update_chunk(parameters.data(), negative_gradient.data(), 0, kSize / 2, 5);
    steps.update_chunk(
        parameters.data(), negative_gradient.data() + kSize / 2, kSize / 2, kSize / 2, 0);
  }
  return bytes_from<T>(parameters.span());
}

TYPED_TEST(KernelSetsTest, OptimizersAreBitIdentical) {
  for (const Optimizer optimizer : {Optimizer::kSgd, Optimizer::kMomentum, Optimizer::kAdam}) {
    const std::string plain = after_steps<TypeParam>(optimizer, this->baseline());
    this->for_each_other_set([&](const Kernels& set) {
      EXPECT_EQ(after_steps<TypeParam>(optimizer, set), plain) << static_cast<int>(optimizer);
    });
  }
}

}  // namespace
}  // namespace gradmill::ml
