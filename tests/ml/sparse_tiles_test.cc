// Batches that skip zeros and sum by parts, against those that do neither and against the twin.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>

#include "ml/both_precisions.h"
#include "ml/gradients.h"
#include "ml/nonzeros.h"

namespace gradmill::ml {
namespace {

template <class T>
class SparseTilesTest : public testing::Test {
 protected:
  /// Piece by piece, as training has it.
  static Gradient<T> sparse(const Net& net,
                            const Shard& shard,
                            const std::vector<T>& parameters,
                            int threads = 1,
                            const Kernels& set = kernels()) {
    BatchKernel<T> kernel(net.topology, net.activation, net.label_smoothing, threads, set);
    AlignedArray<T> block(kernel.size());
    AlignedArray<T> descent(kernel.size());
    kernel.import_parameters(parameters, block.data());
    const auto keep = [&](const auto& piece) {
      std::copy_n(piece.descent, piece.size, descent.data() + piece.offset);
    };
    Gradient<T> result{
        kernel.batch(
            SampleRows<T>(shard, {}), all_rows(shard), block.data(), nullptr, keep, net.dropout),
        parameters};
    kernel.export_parameters(descent.data(), result.descent);
    return result;
  }

  /// Each 17th feature is a number, and the others are its bins.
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

  /// With panels of each width, and three quarters of the hidden units zero.
  const std::vector<Topology> shapes_ = {
      {{64, 64, 64, 2}}, {{33, 65, 90, 110, 3}}, {{150, 130, 70}}, {{17, 8, 2}}};
  const Dropout half_{0.5, 1, 2, 3};
};
TYPED_TEST_SUITE(SparseTilesTest, Precisions, PrecisionNames);

TYPED_TEST(SparseTilesTest, KnowFewNonzerosByRowAndByColumn) {
  constexpr std::size_t kRows = 70;
  constexpr std::size_t kPanel = kPanelUnits<TypeParam>;
  constexpr std::size_t kUnits = kPanel + 5;
  AlignedArray<TypeParam> matrix(kRows * 2 * kPanel);
  Draw draw(1);
  for (TypeParam& value : matrix.span()) {
    value = draw.below(4) == 0 ? TypeParam(-2) : TypeParam(-0.0);
  }
  const UnitPanels<const TypeParam> panels = {matrix.data(), 2 * kPanel, kPanel};
  Nonzeros nonzeros;
  nonzeros.find(kernels().table<TypeParam>(), panels, kUnits, kRows);
  nonzeros.transpose();
  ASSERT_NE(nonzeros.rows_from(0), nullptr);
  for (std::size_t n = 0; n < matrix.size(); ++n) {
    const std::size_t row = n / panels.row;
    const std::size_t unit = n % panels.row;
    const Mask expected = unit < kUnits && matrix.data()[n] != 0 ? 1 : 0;
    ASSERT_EQ(nonzeros.rows_from(row)[unit / kPanel] >> unit % kPanel & 1U, expected) << n;
    const Mask* const square = nonzeros.columns_of(unit / kPanel) + row / kMaskBits * kMaskBits;
    ASSERT_EQ(square[unit % kPanel] >> row % kMaskBits & 1U, expected) << n;
  }
  std::fill_n(matrix.data(), matrix.size() / 2, TypeParam(1));
  nonzeros.find(kernels().table<TypeParam>(), panels, kUnits, kRows);
  EXPECT_EQ(nonzeros.rows_from(0), nullptr);
}

TYPED_TEST(SparseTilesTest, GiveTheNumbersOfDenseOnes) {
  for (const Topology& topology : this->shapes_) {
    for (const std::uint32_t rows : {1U, 63U, 64U, 130U}) {
      const Net net{topology, Activation::kRelu, 0.1, this->half_};
      Shard shard = random_shard(rows, topology, rows);
      for (float& value : std::get<std::vector<float>>(shard.values)) {
        value = value > 0.6F ? value : 0;
      }
      const auto parameters = sound_parameters<TypeParam>(topology, rows);
      EXPECT_TRUE(this->sparse(net, shard, parameters) ==
                  batch_gradient(net, shard, all_rows(shard), parameters))
          << name_of(net, rows);
    }
  }
}

TYPED_TEST(SparseTilesTest, SumBinsByPartsAsTheTwinSumsThem) {
  for (const Topology& topology : this->shapes_) {
    for (const std::uint32_t rows : {1U, 65U}) {
      const Net net{topology, Activation::kTanh, 0.1, this->half_};
      SCOPED_TRACE(name_of(net, rows));
      const Shard shard = this->binned(rows, topology);
      ASSERT_TRUE(SampleRows<TypeParam>(shard, {}).has_bins());
      const auto parameters = sound_parameters<TypeParam>(topology, rows);
      expect_near_twin(this->sparse(net, shard, parameters),
                       naive_gradient(net, shard, parameters),
                       topology,
                       rows);
    }
  }
}

TYPED_TEST(SparseTilesTest, TakeNoDifferencesBesideALargeFeature) {
  Shard shard = this->binned(10, this->shapes_.front());
  std::get<std::vector<float>>(shard.values).back() = 1e6;
  EXPECT_FALSE(SampleRows<TypeParam>(shard, {}).has_bins());
}

TYPED_TEST(SparseTilesTest, AreTheSameForAllInstructionSetsAndThreads) {
  const Net net{{{170, 210, 150, 5}}, Activation::kRelu, 0.1, this->half_};
  const Shard shard = this->binned(500, net.topology);
  ASSERT_GT(shard.rows * pass_flop(net.topology), BatchKernel<TypeParam>::kThreadedFlop);
  const auto parameters = sound_parameters<TypeParam>(net.topology, 1);
  const auto expected = this->sparse(net, shard, parameters);
  for (const Kernels* const set : runnable_kernels()) {
    EXPECT_TRUE(this->sparse(net, shard, parameters, 3, *set) == expected) << set->name;
  }
}

}  // namespace
}  // namespace gradmill::ml
