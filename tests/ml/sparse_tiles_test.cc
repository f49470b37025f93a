// Compares sparse products and summation by parts with the dense and reference implementations.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "ml/both_precisions.h"
#include "ml/gradient/nonzeros.h"
#include "ml/gradients.h"

namespace gradmill::ml {
namespace {

template <class T>
class SparseTilesTest : public testing::Test {
 protected:
  /// Collects the gradient chunk by chunk, as training does, which enables the sparse products.
  static Gradient<T> sparse(const Net& net,
                            const Shard& shard,
                            const std::vector<T>& parameters,
                            int threads = 1,
                            const Kernels& set = kernels()) {
    BatchKernel<T> kernel(net.topology, net.activation, net.label_smoothing, threads, set);
    AlignedArray<T> block(kernel.size());
    AlignedArray<T> negative_gradient(kernel.size());
    kernel.import_parameters(parameters, block.data());
    const auto keep = [&](const auto& chunk) {
      std::copy_n(chunk.negative_gradient, chunk.size, negative_gradient.data() + chunk.offset);
    };
    Gradient<T> result{
        kernel.batch(
            SampleRows<T>(shard, {}), all_rows(shard), block.data(), nullptr, keep, net.dropout),
        parameters};
    kernel.export_parameters(negative_gradient.data(), result.negative_gradient);
    return result;
  }

  /// Returns a shard in which each numeric feature is followed by its 16 piecewise-linear bins.
  static Shard binned(std::uint32_t rows, const Topology& topology) {
    Shard shard = random_shard(rows, topology, rows);
    auto& values = std::get<std::vector<float>>(shard.values);
    for (std::size_t n = 0; n < values.size(); ++n) {
      if (const std::size_t bin = n % shard.features % 17; bin > 0) {
        values[n] = std::clamp(8 * values[n - bin] + 8 - static_cast<float>(bin), -0.5F, 0.5F);
      }
    }
    return shard;
  }

  /// The shapes cover every panel width. ReLU and dropout zero three quarters of the hidden units.
  const std::vector<Topology> shapes_ = {
      {{64, 64, 64, 2}}, {{33, 65, 90, 110, 3}}, {{150, 130, 70}}, {{17, 8, 2}}};
  const Dropout half_{0.5, 1, 2, 3};
};
TYPED_TEST_SUITE(SparseTilesTest, Precisions, PrecisionNames);

TYPED_TEST(SparseTilesTest, MasksLocateNonzerosByRowAndByColumn) {
  constexpr std::size_t kRows = 70;
  constexpr std::size_t kPanel = kPanelUnits<TypeParam>;
  constexpr std::size_t kUnits = kPanel + 5;
  AlignedArray<TypeParam> matrix(kRows * 2 * kPanel);
  Draw draw(1);
  for (TypeParam& value : matrix.span()) {
    value = draw.below(4) == 0 ? TypeParam(-2) : TypeParam(-0.0);
  }
  const UnitPanels<const TypeParam> panels = {matrix.data(), 2 * kPanel, kPanel};
  const LayerSize size = {.vectors = 4, .in = kUnits, .rows = kRows};
  Nonzeros nonzeros;
  nonzeros.find(kernels().table<TypeParam>(), panels, size);
  nonzeros.transpose();
  ASSERT_NE(nonzeros.row_masks(0), nullptr);
  for (std::size_t n = 0; n < matrix.size(); ++n) {
    const std::size_t row = n / panels.row;
    const std::size_t unit = n % panels.row;
    const Mask expected = unit < kUnits && matrix.data()[n] != 0 ? 1 : 0;
    ASSERT_EQ(nonzeros.row_masks(row)[unit / kPanel] >> unit % kPanel & 1U, expected) << n;
    const Mask* const square = nonzeros.column_masks(unit / kPanel) + row / kMaskBits * kMaskBits;
    ASSERT_EQ(square[unit % kPanel] >> row % kMaskBits & 1U, expected) << n;
  }
  std::fill_n(matrix.data(), matrix.size() * 3 / 4, TypeParam(1));
  nonzeros.find(kernels().table<TypeParam>(), panels, size);
  EXPECT_EQ(nonzeros.row_masks(0), nullptr);
}

// The instruction sets choose differently between the two, and ReLU's derivative reads the sign.
TYPED_TEST(SparseTilesTest, AgreeWithDenseProductsOnTheSignOfZero) {
  constexpr std::size_t kUnits = kPanelUnits<TypeParam>;
  const AlignedArray<TypeParam> zeros(kUnits * kUnits);
  AlignedArray<TypeParam> bias(kUnits);
  std::ranges::fill(bias.span(), TypeParam(-0.0));
  const Mask none = 0;
  for (const Mask* const nonzeros : {&none, static_cast<const Mask*>(nullptr)}) {
    AlignedArray<TypeParam> sums(kUnits);
    kernels().table<TypeParam>().unit_forward(KernelActivation::kIdentity,
                                              {sums.data(), kUnits, kUnits},
                                              {zeros.data(), kUnits, kUnits},
                                              zeros.data(),
                                              bias.data(),
                                              {4, kUnits, 1, nonzeros});
    EXPECT_FALSE(std::signbit(sums.data()[0]));
  }
}

TYPED_TEST(SparseTilesTest, MatchDenseProducts) {
  for (const Topology& topology : this->shapes_) {
    for (const std::uint32_t rows : {1U, 63U, 64U, 130U}) {
      const Net net{topology, Activation::kRelu, 0.1, this->half_};
      Shard shard = random_shard(rows, topology, rows);
      for (float& value : std::get<std::vector<float>>(shard.values)) {
        value = value > 0.6F ? value : 0;
      }
      const auto parameters = scaled_parameters<TypeParam>(topology, rows);
      EXPECT_TRUE(this->sparse(net, shard, parameters) ==
                  batch_gradient(net, shard, all_rows(shard), parameters))
          << name_of(net, rows);
    }
  }
}

TYPED_TEST(SparseTilesTest, SummationByPartsMatchesTheReference) {
  for (const Topology& topology : this->shapes_) {
    for (const std::uint32_t rows : {1U, 65U}) {
      const Net net{topology, Activation::kTanh, 0.1, this->half_};
      SCOPED_TRACE(name_of(net, rows));
      const Shard shard = this->binned(rows, topology);
      ASSERT_TRUE(SampleRows<TypeParam>(shard, {}).has_bins());
      const auto parameters = scaled_parameters<TypeParam>(topology, rows);
      expect_near_reference(this->sparse(net, shard, parameters),
                            reference_gradient(net, shard, parameters),
                            topology,
                            rows);
    }
  }
}

TYPED_TEST(SparseTilesTest, ALargeFeatureDisablesSummationByParts) {
  Shard shard = this->binned(10, this->shapes_.front());
  std::get<std::vector<float>>(shard.values).back() = 1e6;
  EXPECT_FALSE(SampleRows<TypeParam>(shard, {}).has_bins());
}

TYPED_TEST(SparseTilesTest, AreTheSameForAllInstructionSetsAndThreads) {
  const Net net{{{170, 210, 150, 5}}, Activation::kRelu, 0.1, this->half_};
  const Shard shard = this->binned(500, net.topology);
  ASSERT_GT(shard.rows * pass_flop(net.topology), kThreadedFlop);
  const auto parameters = scaled_parameters<TypeParam>(net.topology, 1);
  const auto expected = this->sparse(net, shard, parameters);
  for (const Kernels* const set : runnable_kernels()) {
    EXPECT_TRUE(this->sparse(net, shard, parameters, 3, *set) == expected) << set->name;
  }
}

}  // namespace
}  // namespace gradmill::ml
