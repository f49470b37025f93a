#include "ml/metrics/roc_auc.h"

#include <cstddef>
#include <random>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace gradmill::ml {
namespace {

/// Generates random scores with many ties.
std::vector<float> scores_of(std::size_t rows, unsigned least) {
  std::mt19937 random(least);
  std::vector<float> scores(rows);
  for (float& score : scores) {
    score = static_cast<float>(least + random() % 50) / 64;
  }
  return scores;
}

TEST(RocAuc, MatchesBruteForcePairCountingAtEveryStep) {
  using Sizes = std::pair<std::size_t, std::size_t>;
  for (const auto& [positives, negatives] : {Sizes{1, 1}, {70, 70}, {40'000, 9}, {9, 40'000}}) {
    RocAuc area;
    double pairs = 0;
    const std::vector<float> of_others = scores_of(negatives, 0);
    for (const float score : scores_of(positives, 10)) {
      area.add_positive(score);
      for (const float other : of_others) {
        pairs += score > other ? 1 : score == other ? 0.5 : 0;
      }
    }
    EXPECT_FALSE(area.value());
    for (const float other : of_others) {
      area.add_negative(other);
    }
    const double expected = pairs / static_cast<double>(positives) / static_cast<double>(negatives);
    EXPECT_EQ(area.value(), expected);
  }
}

}  // namespace
}  // namespace gradmill::ml
