#include "ml/gradient/batch_kernel.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <mutex>
#include <numeric>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "ml/both_precisions.h"
#include "ml/gradients.h"

namespace gradmill::ml {
namespace {

using Units = std::vector<std::uint32_t>;

const std::vector<Units>& shapes() {
  static const std::vector<Units> kShapes = {
      {16, 24, 26}, {1, 1, 2}, {97, 1, 97}, {7, 15, 16, 17, 2}, {3, 63, 64, 65, 127}, {129, 129}};
  return kShapes;
}

template <class T>
class BatchKernelTest : public testing::Test {
 protected:
  using Kernel = BatchKernel<T>;
  using Chunk = typename Kernel::Chunk;

  static Kernel kernel_of(const Topology& topology, int threads = 1) {
    return Kernel(topology, Activation::kTanh, 0.1, threads);
  }
};
TYPED_TEST_SUITE(BatchKernelTest, Precisions, PrecisionNames);

TYPED_TEST(BatchKernelTest, LayoutHoldsEachParameterOnceAndPadsWithZeros) {
  for (const Units& units : shapes()) {
    const Topology topology{units};
    const auto kernel = this->kernel_of(topology);
    std::vector<TypeParam> flat(parameter_count(topology));
    std::iota(flat.begin(), flat.end(), TypeParam(1));
    AlignedArray<TypeParam> block(kernel.size());
    std::fill_n(block.data(), block.size(), TypeParam(-5));
    kernel.import_parameters(flat, block.data());
    std::vector<TypeParam> sorted(block.data(), block.data() + block.size());
    std::sort(sorted.begin(), sorted.end());
    const std::size_t padding = block.size() - flat.size();
    ASSERT_EQ(std::count(sorted.begin(), sorted.end(), TypeParam(0)), padding);
    EXPECT_TRUE(std::equal(flat.begin(), flat.end(), sorted.end() - std::ssize(flat)));
    std::vector<TypeParam> back(flat.size());
    kernel.export_parameters(block.data(), back);
    EXPECT_EQ(back, flat);
  }
}

TYPED_TEST(BatchKernelTest, ChunksPartitionTheBufferAtSimdBoundaries) {
  constexpr std::size_t kCount = kLaneBytes / sizeof(TypeParam);
  for (const Units& units : shapes()) {
    const Topology topology{units};
    auto kernel = this->kernel_of(topology, 3);
    const SampleRows<TypeParam> samples(random_shard(700, topology, 1), {});
    AlignedArray<TypeParam> parameters(kernel.size());
    AlignedArray<TypeParam> negative_gradient(kernel.size());
    std::vector<typename TestFixture::Chunk> chunks;
    std::mutex mutex;
    static_cast<void>(kernel.batch(samples,
                                   all_rows(random_shard(700, topology, 1)),
                                   parameters.data(),
                                   negative_gradient.data(),
                                   [&](const auto& chunk) {
                                     const std::lock_guard lock(mutex);
                                     chunks.push_back(chunk);
                                   }));
    std::sort(chunks.begin(), chunks.end(), [](const auto& a, const auto& b) {
      return a.offset < b.offset;
    });
    std::size_t end = 0;
    for (const auto& chunk : chunks) {
      EXPECT_EQ(chunk.offset, end);
      EXPECT_EQ(chunk.size % kCount, 0);
      EXPECT_GT(chunk.size, 0);
      end += chunk.size;
    }
    EXPECT_EQ(end, kernel.size());
  }
}

// Weight decay relies on this separation. Weights are set to 1 and biases to 2.
TYPED_TEST(BatchKernelTest, ChunksSeparateWeightsFromBiases) {
  for (const Units& units : shapes()) {
    const Topology topology{units};
    auto kernel = this->kernel_of(topology);
    std::vector<TypeParam> flat(parameter_count(topology), 1);
    for (const LayerView& layer : layer_views(topology)) {
      std::fill_n(flat.begin() + static_cast<std::ptrdiff_t>(layer.bias), layer.out, TypeParam(2));
    }
    AlignedArray<TypeParam> block(kernel.size());
    AlignedArray<TypeParam> negative_gradient(kernel.size());
    kernel.import_parameters(flat, block.data());
    const Shard shard = random_shard(3, topology, 2);
    static_cast<void>(kernel.batch(SampleRows<TypeParam>(shard, {}),
                                   all_rows(shard),
                                   block.data(),
                                   negative_gradient.data(),
                                   [&](const auto& chunk) {
                                     const auto* const first = block.data() + chunk.offset;
                                     const TypeParam wrong(chunk.is_weight ? 2 : 1);
                                     EXPECT_EQ(std::count(first, first + chunk.size, wrong), 0);
                                   }));
  }
}

TYPED_TEST(BatchKernelTest, ChunksWorkWithoutAFullGradientBuffer) {
  const Net net{{{90, 260, 40, 4}}, Activation::kTanh, 0.1};
  const Shard shard = random_shard(1000, net.topology, 3);
  ASSERT_GT(1000 * pass_flop(net.topology), kThreadedFlop);
  const auto start = scaled_parameters<TypeParam>(net.topology, 4);
  const auto expected = batch_gradient<TypeParam>(net, shard, all_rows(shard), start);
  for (const int threads : {1, 3}) {
    auto kernel = this->kernel_of(net.topology, threads);
    AlignedArray<TypeParam> block(kernel.size());
    AlignedArray<TypeParam> negative_gradient(kernel.size());
    kernel.import_parameters(start, block.data());
    const double loss = kernel.batch(
        SampleRows<TypeParam>(shard, {}),
        all_rows(shard),
        block.data(),
        nullptr,
        [&](const auto& chunk) {
          std::copy_n(chunk.negative_gradient, chunk.size, negative_gradient.data() + chunk.offset);
        });
    EXPECT_EQ(loss, expected.loss);
    std::vector<TypeParam> flat(start.size());
    kernel.export_parameters(negative_gradient.data(), flat);
    EXPECT_EQ(flat, expected.negative_gradient);
  }
}

// The optimiser may overwrite a chunk while backpropagation still needs the old weights.
TYPED_TEST(BatchKernelTest, GradientUsesTheParametersBeforeTheUpdate) {
  for (const std::uint32_t rows : {40U, 1500U}) {
    const Net net{{{90, 250, 40, 4}}, Activation::kTanh, 0.1};
    ASSERT_GT(1024 * pass_flop(net.topology), kThreadedFlop);
    const Shard shard = random_shard(rows, net.topology, 3);
    const auto start = scaled_parameters<TypeParam>(net.topology, 4);
    const auto expected = batch_gradient<TypeParam>(net, shard, all_rows(shard), start);
    auto kernel = this->kernel_of(net.topology, 2);
    AlignedArray<TypeParam> block(kernel.size());
    AlignedArray<TypeParam> negative_gradient(kernel.size());
    kernel.import_parameters(start, block.data());
    const double loss =
        kernel.batch(SampleRows<TypeParam>(shard, {}),
                     all_rows(shard),
                     block.data(),
                     negative_gradient.data(),
                     [&](const auto& chunk) {
                       std::fill_n(block.data() + chunk.offset, chunk.size, TypeParam(7));
                     });
    EXPECT_EQ(loss, expected.loss);
    std::vector<TypeParam> flat(start.size());
    kernel.export_parameters(negative_gradient.data(), flat);
    EXPECT_EQ(flat, expected.negative_gradient);
    EXPECT_EQ(std::count(block.data(), block.data() + block.size(), TypeParam(7)), block.size());
  }
}

TYPED_TEST(BatchKernelTest, IsBitIdenticalForAnyThreadCount) {
  struct Case {
    Units units;
    std::uint32_t rows;  // Batches of more than 1024 rows take two passes.
    Dropout dropout{};
  };
  for (const auto& [units, rows, dropout] : {Case{{300, 800, 130}, 100},
                                             Case{{97, 240, 40}, 1100},
                                             Case{{97, 240, 40}, 1100, Dropout(0.3, 1, 2, 3)}}) {
    for (const Activation activation : kActivations) {
      const Net net{{units}, activation, 0.1, dropout};
      ASSERT_GT(std::min(rows, 1024U) * pass_flop(net.topology), kThreadedFlop);
      const auto parameters = scaled_parameters<TypeParam>(net.topology, 6);
      const Shard shard = random_shard(rows, net.topology, 5);
      const auto serial = batch_gradient<TypeParam>(net, shard, all_rows(shard), parameters, 1);
      for (const int threads : {0, 2, 3}) {
        EXPECT_EQ(batch_gradient<TypeParam>(net, shard, all_rows(shard), parameters, threads),
                  serial)
            << threads << " threads, " << name_of(net, rows);
      }
    }
  }
}

TYPED_TEST(BatchKernelTest, KeepsThePaddingZero) {
  for (const Activation activation : kActivations) {
    const Topology topology{{5, 17, 33, 3}};
    BatchKernel<TypeParam> kernel(topology, activation, 0.1, 1);
    AlignedArray<TypeParam> block(kernel.size());
    AlignedArray<TypeParam> negative_gradient(kernel.size());
    std::fill_n(negative_gradient.data(), negative_gradient.size(), TypeParam(99));
    kernel.import_parameters(scaled_parameters<TypeParam>(topology, 7), block.data());
    const Shard shard = random_shard(37, topology, 8);
    static_cast<void>(kernel.batch(SampleRows<TypeParam>(shard, {}),
                                   all_rows(shard),
                                   block.data(),
                                   negative_gradient.data(),
                                   [](const auto& /*chunk*/) {}));
    // An export followed by an import zeroes exactly the padding.
    std::vector<TypeParam> flat(parameter_count(topology));
    kernel.export_parameters(negative_gradient.data(), flat);
    AlignedArray<TypeParam> expected(kernel.size());
    kernel.import_parameters(flat, expected.data());
    EXPECT_TRUE(std::equal(negative_gradient.data(),
                           negative_gradient.data() + negative_gradient.size(),
                           expected.data()));
  }
}

// No state may leak from one batch into the next, whether that batch is larger or smaller.
TYPED_TEST(BatchKernelTest, IsBitIdenticalWhenReused) {
  Net net{{{6, 33, 17, 5}}, Activation::kTanh, 0.1};
  const Shard shard = random_shard(1300, net.topology, 9);
  const SampleRows<TypeParam> samples(shard, {});
  auto kernel = this->kernel_of(net.topology, 2);
  AlignedArray<TypeParam> block(kernel.size());
  AlignedArray<TypeParam> nan(kernel.size());
  AlignedArray<TypeParam> negative_gradient(kernel.size());
  const auto parameters = scaled_parameters<TypeParam>(net.topology, 10);
  kernel.import_parameters(parameters, block.data());
  std::fill_n(nan.data(), nan.size(), std::numeric_limits<TypeParam>::quiet_NaN());
  for (const std::uint32_t rows : {7U, 1300U, 1U, 33U, 1025U, 7U}) {
    std::vector<std::uint32_t> batch(rows);
    std::iota(batch.begin(), batch.end(), 0U);
    net.dropout = Dropout(rows % 2 == 0 ? 0 : 0.3, 1, 2, 3);
    const auto expected = batch_gradient<TypeParam>(net, shard, batch, parameters);
    const auto none = [](const auto& /*chunk*/) {};
    EXPECT_EQ(
        kernel.batch(samples, batch, block.data(), negative_gradient.data(), none, net.dropout),
        expected.loss);
    std::vector<TypeParam> flat(parameters.size());
    kernel.export_parameters(negative_gradient.data(), flat);
    EXPECT_EQ(flat, expected.negative_gradient);
    EXPECT_TRUE(std::isnan(
        kernel.batch(samples, all_rows(shard), nan.data(), negative_gradient.data(), none)));
    static_cast<void>(predicted_classes(kernel, samples, block.data()));
  }
}

TYPED_TEST(BatchKernelTest, BreaksTiesByLowestClass) {
  const Topology topology{{1, 4}};
  const Shard shard = random_shard(500, topology, 61);
  auto kernel = this->kernel_of(topology);
  for (const auto& [bias, best] : {std::pair{std::vector<TypeParam>{5, 5, 5, 5}, 0},
                                   std::pair{std::vector<TypeParam>{-2, 4, 3, 4}, 1}}) {
    std::vector<TypeParam> parameters(4 + bias.size());
    std::ranges::copy(bias, parameters.begin() + 4);
    AlignedArray<TypeParam> block(kernel.size());
    kernel.import_parameters(parameters, block.data());
    EXPECT_EQ(predicted_classes(kernel, SampleRows<TypeParam>(shard, {}), block.data()),
              std::vector<std::int32_t>(shard.rows, best));
  }
}

// A NaN in a single row must not be masked by the other rows of the batch.
TYPED_TEST(BatchKernelTest, OverflowPropagatesToLossAndGradient) {
  constexpr TypeParam kHuge = std::numeric_limits<TypeParam>::max() / 2;
  Net net{{{1, 2, 1, 2}}};
  Shard shard = random_shard(400, net.topology, 63);
  std::get<std::vector<float>>(shard.values)[1] = 8;
  const std::vector<TypeParam> parameters = {kHuge, kHuge, 0, 0, 1, -1, 0, 1, -1, 0, 0};
  for (const Activation activation : {Activation::kRelu, Activation::kMlPy}) {
    net.activation = activation;
    const auto result = batch_gradient<TypeParam>(net, shard, all_rows(shard), parameters);
    EXPECT_TRUE(std::isnan(result.loss));
    EXPECT_TRUE(std::any_of(result.negative_gradient.begin(),
                            result.negative_gradient.end(),
                            [](TypeParam value) { return std::isnan(value); }));
  }
}

TYPED_TEST(BatchKernelTest, AbortsOnMismatchedSamplesOrAnEmptyBatch) {
  auto kernel = this->kernel_of({{4, 3, 2}});
  const SampleRows<TypeParam> samples(random_shard(5, 4, 2, 1), {});
  const SampleRows<TypeParam> narrower(random_shard(5, 3, 2, 1), {});
  AlignedArray<TypeParam> block(kernel.size());
  AlignedArray<TypeParam> negative_gradient(kernel.size());
  const auto batch = [&](const SampleRows<TypeParam>& of, const std::vector<std::uint32_t>& rows) {
    static_cast<void>(
        kernel.batch(of, rows, block.data(), negative_gradient.data(), [](const auto&) {}));
  };
  EXPECT_DEATH(batch(narrower, {0}), "gradmill: internal error:");
  EXPECT_DEATH(batch(samples, {}), "gradmill: internal error:");
  EXPECT_DEATH(static_cast<void>(predicted_classes(kernel, narrower, block.data())),
               "gradmill: internal error:");
}

}  // namespace
}  // namespace gradmill::ml
