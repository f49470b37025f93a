#include "evaluation/roc_area.h"

#include <cstddef>
#include <random>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace gradmill::evaluation {
namespace {

/// With many ties.
std::vector<float> scores_of(std::size_t rows, unsigned least) {
  std::mt19937 random(least);
  std::vector<float> scores(rows);
  for (float& score : scores) {
    score = static_cast<float>(least + random() % 50) / 64;
  }
  return scores;
}

TEST(RocArea, IsTheShareOfAllPairsHoweverFarItWasAdvanced) {
  using Sizes = std::pair<std::size_t, std::size_t>;
  for (const auto& [own, others] : {Sizes{1, 1}, {70, 70}, {40'000, 9}, {9, 40'000}}) {
    RocArea area;
    double pairs = 0;
    const std::vector<float> of_others = scores_of(others, 0);
    for (const float score : scores_of(own, 10)) {
      area.add_own(score);
      for (const float other : of_others) {
        pairs += score > other ? 1 : score == other ? 0.5 : 0;
      }
    }
    EXPECT_FALSE(area.value());
    for (const float other : of_others) {
      area.add_other(other);
    }
    const double expected = pairs / static_cast<double>(own) / static_cast<double>(others);
    EXPECT_EQ(area.value(), expected);
    for (bool has_more = true; has_more;) {
      has_more = area.advance();
      EXPECT_EQ(area.value(), expected) << own << " and " << others;
    }
  }
}

}  // namespace
}  // namespace gradmill::evaluation
