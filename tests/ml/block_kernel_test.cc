#include "ml/gradient/block_kernel.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "ml/both_precisions.h"
#include "ml/gradients.h"

namespace gradmill::ml {
namespace {

using Units = std::vector<std::uint32_t>;

template <class T>
class BlockKernelTest : public testing::Test {};
TYPED_TEST_SUITE(BlockKernelTest, Precisions, PrecisionNames);

TYPED_TEST(BlockKernelTest, IsBitIdenticalForAnyThreadCount) {
  for (const Units& units : {Units{16, 24, 26}, {5, 33, 17, 4}, {3, 130, 2}}) {
    for (const Activation activation : kActivations) {
      const Net net{{units}, activation};
      const Shard shard = random_shard(1700, net.topology, 51);
      const auto parameters = scaled_parameters<TypeParam>(net.topology, 52);
      const auto serial = block_gradient<TypeParam>(net, shard, parameters, 1);
      for (const int threads : {0, 2, 3, 5}) {
        EXPECT_EQ(block_gradient<TypeParam>(net, shard, parameters, threads), serial)
            << threads << " threads, " << name_of(net, shard.rows);
      }
    }
  }
}

// The kernel processes 16 blocks at a time, so this shard needs several groups.
TYPED_TEST(BlockKernelTest, IsBitIdenticalForAnyThreadCountWithManyBlocks) {
  const Net net{{{3, 5, 2}}};
  const Shard shard = random_shard(40 * 384 + 1, net.topology, 53);
  const auto parameters = scaled_parameters<TypeParam>(net.topology, 54);
  const auto serial = block_gradient<TypeParam>(net, shard, parameters, 1);
  EXPECT_EQ(block_gradient<TypeParam>(net, shard, parameters, 3), serial);
  EXPECT_EQ(block_gradient<TypeParam>(net, shard, parameters, 19), serial);
}

TYPED_TEST(BlockKernelTest, IsBitIdenticalWhenReused) {
  const Topology topology{{4, 9, 3}};
  const SampleBlocks<TypeParam> samples(random_shard(800, topology, 55), {});
  const SampleBlocks<TypeParam> longer(random_shard(9000, topology, 56), {});
  BlockKernel<TypeParam> kernel(topology, Activation::kRelu, 2);
  const auto first = scaled_parameters<TypeParam>(topology, 56);
  const auto other = scaled_parameters<TypeParam>(topology, 57);
  std::vector<TypeParam> negative_gradient(first.size());
  std::vector<TypeParam> again(first.size());
  const double loss = kernel.pass(samples, first, negative_gradient);
  static_cast<void>(kernel.pass(longer, other, again));
  static_cast<void>(predicted_classes(kernel, longer, other));
  BlockKernel<TypeParam> moved = std::move(kernel);
  EXPECT_EQ(moved.pass(samples, first, again), loss);
  EXPECT_EQ(again, negative_gradient);
}

TYPED_TEST(BlockKernelTest, EmptyShardHasZeroLossAndGradient) {
  const Net net{{{4, 3, 2}}};
  const auto result = block_gradient<TypeParam>(
      net, random_shard(0, net.topology, 1), scaled_parameters<TypeParam>(net.topology, 1), 2);
  EXPECT_EQ(result.loss, 0);
  EXPECT_EQ(result.negative_gradient, std::vector<TypeParam>(result.negative_gradient.size()));
}

TYPED_TEST(BlockKernelTest, BreaksTiesByLowestClass) {
  const Topology topology{{1, 4}};
  const Shard shard = random_shard(500, topology, 61);
  const SampleBlocks<TypeParam> samples(shard, {});
  // Weights of zero, so the biases decide: all tie, or classes 1 and 3 tie at the top.
  for (const auto& [bias, best] : {std::pair{std::vector<TypeParam>{5, 5, 5, 5}, 0},
                                   std::pair{std::vector<TypeParam>{-2, 4, 3, 4}, 1}}) {
    std::vector<TypeParam> parameters(4 + bias.size());
    std::ranges::copy(bias, parameters.begin() + 4);
    BlockKernel<TypeParam> kernel(topology, Activation::kRelu, 1);
    EXPECT_EQ(predicted_classes(kernel, samples, parameters),
              std::vector<std::int32_t>(shard.rows, best));
  }
}

// Finite parameters can overflow, and opposite infinities then give NaN. The NaN must reach the
// result so that all_finite() detects the divergence.
TYPED_TEST(BlockKernelTest, OverflowPropagatesToLossAndGradient) {
  constexpr TypeParam kHuge = std::numeric_limits<TypeParam>::max() / 2;
  Net net{{{1, 2, 1, 2}}};
  Shard shard = random_shard(400, net.topology, 63);
  // In row 1, both units of the first hidden layer are infinite, the second is their difference.
  std::get<std::vector<float>>(shard.values)[1] = 8;
  const std::vector<TypeParam> parameters = {kHuge, kHuge, 0, 0, 1, -1, 0, 1, -1, 0, 0};
  for (const Activation activation : {Activation::kRelu, Activation::kMlPy}) {
    net.activation = activation;
    const auto result = block_gradient<TypeParam>(net, shard, parameters);
    EXPECT_TRUE(std::isnan(result.loss));
    EXPECT_TRUE(std::any_of(result.negative_gradient.begin(),
                            result.negative_gradient.end(),
                            [](TypeParam value) { return std::isnan(value); }));
  }
}

TYPED_TEST(BlockKernelTest, AbortsOnMismatchedSizes) {
  const Topology topology{{4, 3, 2}};
  const SampleBlocks<TypeParam> samples(random_shard(5, topology, 1), {});
  const SampleBlocks<TypeParam> narrower(random_shard(5, 3, 2, 1), {});
  BlockKernel<TypeParam> kernel(topology, Activation::kRelu, 1);
  std::vector<TypeParam> right(parameter_count(topology));
  std::vector<TypeParam> wrong(right.size() - 1);
  EXPECT_DEATH(static_cast<void>(kernel.pass(samples, wrong, right)), "gradmill: internal error:");
  EXPECT_DEATH(static_cast<void>(kernel.pass(samples, right, wrong)), "gradmill: internal error:");
  EXPECT_DEATH(static_cast<void>(kernel.pass(narrower, right, right)), "gradmill: internal error:");
  EXPECT_DEATH(static_cast<void>(predicted_classes(kernel, samples, wrong)),
               "gradmill: internal error:");
}

}  // namespace
}  // namespace gradmill::ml
