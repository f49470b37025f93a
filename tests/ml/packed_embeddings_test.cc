#include "ml/inputs/packed_embeddings.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/numerics/split_mix.h"

namespace gradmill::ml {
namespace {

TEST(PackedEmbeddings, RoundEachValueOnceAndByLittle) {
  SplitMix64 random(1);
  for (int trial = 0; trial < 2000; ++trial) {
    const std::size_t units = 1 + random.below(9);
    const int exponent = static_cast<int>(random.below(120)) - 70;
    std::vector<float> values(3 * units);  // The last row stays zero.
    std::generate_n(values.begin(), 2 * units, [&] {
      return std::scalbn(static_cast<float>(random.below(2049)) - 1024, exponent);
    });
    const PackedEmbeddings packed = PackedEmbeddings::of(values, units);
    ASSERT_LE(packed.codes.size(), 2 * units);
    std::vector<float> unpacked(values.size(), 1);
    packed.unpack(unpacked);
    for (std::size_t n = 0; n < values.size(); ++n) {
      const auto [low, high] =
          std::ranges::minmax(std::span(values).subspan(n / units * units, units));
      ASSERT_NEAR(unpacked[n], values[n], std::max(-low, high) / 127) << trial;
    }
    std::vector<float> again(values.size());
    PackedEmbeddings::of(unpacked, units).unpack(again);
    ASSERT_EQ(again, unpacked) << trial;
  }
}

TEST(PackedEmbeddings, KeepTheRowsThatMatterMost) {
  TrainingConfig rule;
  rule.topology.units = {1, 1};
  rule.inputs.fields = {{}, {.encoding = InputEncoding::kEmbedding, .vocabulary = 3}};
  rule.embeddings_kept = 2;
  std::vector<float> parameters = {0.1F, 0.2F, 1, -2, 0.5F};
  prune_embeddings(rule, std::vector<float>{1, 1, 100}, parameters);
  EXPECT_EQ(parameters, (std::vector<float>{0.1F, 0.2F, 0, -2, 0.5F}));
}

TEST(PackedEmbeddings, RefuseBytesOfAnotherSizeOrRange) {
  std::vector<float> values(4);
  EXPECT_NO_THROW((PackedEmbeddings{"\x80\x80", "abcd"}.unpack(values)));
  EXPECT_THROW((PackedEmbeddings{"\x80\x80", "abc"}.unpack(values)), Error);
  EXPECT_THROW((PackedEmbeddings{"\x80\x80\x80", "abc"}.unpack(values)), Error);
  EXPECT_THROW((PackedEmbeddings{"", ""}.unpack(values)), Error);
  EXPECT_THROW((PackedEmbeddings{"\x80\xff", "abcd"}.unpack(values)), Error);
}

}  // namespace
}  // namespace gradmill::ml
