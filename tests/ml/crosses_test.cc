#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <set>

#include <gtest/gtest.h>

#include "base/error.h"
#include "ml/crosses/cell_sums.h"
#include "ml/crosses/cross_search.h"
#include "ml/numerics/split_mix.h"
#include "ml/parameter_bytes.h"

namespace gradmill::ml {
namespace {

/// Rows of a shop, a product and a time, with two classes. Fits have four folds and eight blocks.
class CellStatistics : public testing::Test {
 protected:
  static constexpr std::uint32_t kRows = 2000;
  static constexpr std::uint32_t kFolds = 4;

  CellStatistics() {
    SplitMix64 random(1);
    for (std::uint32_t row = 0; row < kRows; ++row) {
      for (const std::uint32_t value : {random.below(11), 1 + random.below(20), row / 200}) {
        values().push_back(static_cast<float>(value));
      }
      shard.labels.push_back(static_cast<std::uint16_t>(random.below(2)));
      shard.blocks.push_back(static_cast<std::uint8_t>(random.below(2 * kFolds)));
    }
  }

  std::vector<float>& values() { return std::get<std::vector<float>>(shard.values); }
  std::uint64_t cell_at(std::size_t row) {
    return cell_of(plan.crosses[0].keys, &values()[3 * row]);
  }

  std::string merged() {
    const std::string counts = count_cells(plan, {{shard}});
    return merge_cells(plan, 0, 1, {{counts}});
  }
  std::vector<float> inputs(std::uint32_t held_out) {
    return parameters_from<float>(cross_fitted_inputs({{merged()}}, shard, held_out));
  }

  /// Expects that each row's first input is the shrunken mean of the rows that it `sees`.
  void expect_means(std::uint32_t held_out, const auto& sees) {
    const std::vector<float> actual = inputs(held_out);
    double factor = 0;
    std::size_t hidden = 0;
    for (std::size_t row = 0; row < kRows; ++row) {
      double sum = 0;
      double count = 0;
      for (std::size_t other = 0; other < kRows; ++other) {
        if (cell_at(row) != kNoCell && cell_at(other) == cell_at(row) && sees(row, other)) {
          sum += shard.labels[other] - 0.5;
          ++count;
        }
      }
      const double mean = sum / (count + 2);
      const double unclipped = actual[2 * row] / std::sqrt(1 - std::pow(actual[2 * row] / 5, 2));
      if (unclipped == 0 && mean != 0 && !is_held_out(shard.blocks[row], held_out, kFolds)) {
        ++hidden;
        continue;
      }
      factor = factor == 0 && mean != 0 ? unclipped / mean : factor;
      ASSERT_NEAR(unclipped, factor * mean, 1e-4) << row;
    }
    EXPECT_GT(factor, 1);
    EXPECT_GT(hidden, 0U);
    EXPECT_LT(hidden, kRows / 20);
  }

  Shard shard = {kRows, 3, 2, 0, std::vector<float>()};
  CrossPlan plan = {.crosses = {{{{KeyKind::kId, 0, 11}, {KeyKind::kId, 1, 21}}}},
                    .row_width = 3,
                    .labels = {{.mean = 0.5}},
                    .folds = kFolds,
                    .cells_max = 1000};
};

TEST_F(CellStatistics, ExcludeTheOwnBlockAndTheHeldOutFold) {
  expect_means(1, [&](std::size_t row, std::size_t other) {
    return shard.blocks[other] != shard.blocks[row] && shard.blocks[other] % kFolds != 1;
  });
}

TEST_F(CellStatistics, ComeFromEarlierPeriodsAndInABacktestFromNoneOfTheLatestRows) {
  plan.periods = {KeyKind::kBins, 2, 5, {1.5, 3.5, 5.5, 7.5}};
  for (std::size_t row = 1300; row < kRows; ++row) {
    shard.blocks[row] += 2 * kFolds;
  }
  expect_means(0, [](std::size_t row, std::size_t other) { return other / 400 < row / 400; });
  expect_means(kFolds, [](std::size_t row, std::size_t other) {
    return other / 400 < row / 400 && other < 1300;
  });
}

TEST_F(CellStatistics, DoNotDependOnHowTheRowsAreDivided) {
  plan.weight_unit = 0.5;
  std::vector parts(3, Shard{0, 3, 2, 0, std::vector<float>()});
  for (std::uint32_t row = kRows; row-- > 0;) {
    Shard& part = parts[row % 7 % 3];
    ++part.rows;
    std::copy_n(
        &values()[3 * row], 3, std::back_inserter(std::get<std::vector<float>>(part.values)));
    part.labels.push_back(shard.labels[row]);
    part.blocks.push_back(shard.blocks[row]);
    part.weights.push_back(1.0F / static_cast<float>(1 + row % 9));
    shard.weights.insert(shard.weights.begin(), part.weights.back());
  }
  const std::array counts = {count_cells(plan, {{parts[2]}}),
                             count_cells(plan, {{parts[0], parts[1]}})};
  EXPECT_TRUE(merge_cells(plan, 0, 1, {{counts[0], counts[1]}}) == merged());
}

TEST_F(CellStatistics, KeepOnlyTheLargestCellsAndTreatTheOthersAsUnknown) {
  plan.cells_max = 50;
  const CrossTables tables = cross_tables({{merged()}}, 2);
  const std::vector<std::int64_t>& kept = tables.tables.at(0).cells;
  ASSERT_GT(kept.size(), 20U);
  ASSERT_LE(kept.size(), 50U);
  std::map<std::uint64_t, int> sizes;
  for (std::size_t row = 0; row < kRows; ++row) {
    ++sizes[cell_at(row)];
  }
  int least_kept = std::numeric_limits<int>::max();
  for (const std::int64_t cell : kept) {
    least_kept = std::min(least_kept, sizes.at(static_cast<std::uint64_t>(cell)));
  }
  const CrossTables loaded = CrossTables::load(tables.text(), tables.tensors(), 3);
  std::vector<float> found(2 * kRows);
  loaded.look_up(values().data(), kRows, 3, found.data());
  for (std::size_t row = 0; row < kRows; ++row) {
    const bool is_known = cell_at(row) != kNoCell && sizes[cell_at(row)] >= least_kept;
    ASSERT_EQ(found[2 * row + 1] != tables.tables[0].values[1], is_known) << row;
    ASSERT_TRUE(is_known || found[2 * row] == 0) << row;
  }
  EXPECT_THROW((void)CrossTables::load(tables.text(), tables.tensors(), 1), Error);
}

TEST_F(CellStatistics, DamagedSumsGiveAnErrorOrFiniteInputs) {
  const std::string intact = merged();
  SplitMix64 random(2);
  for (std::size_t at = 0; at < 400; ++at) {
    std::string damaged = intact;
    damaged[at] = static_cast<char>(random.next());
    try {
      const auto found = parameters_from<float>(cross_fitted_inputs({{damaged}}, shard, 0));
      EXPECT_TRUE(std::ranges::all_of(found, [](float value) { return std::isfinite(value); }));
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    }
  }
}

TEST(CrossKey, RecoversTheQuarterHourFromTheWavesOfADate) {
  const CrossKey key = {KeyKind::kPhase, 0, 96};
  for (std::uint32_t minute = 0; minute < 24 * 60; ++minute) {
    const double turns = 20'000 + minute / 1440.0;
    const auto wave = [](double at) {
      return static_cast<float>(4 * std::abs(at - std::floor(at) - 0.5) - 1);
    };
    const std::array row = {wave(turns), wave(turns + 0.25)};
    ASSERT_EQ(key.level_of(row.data()), minute / 15) << minute;
  }
}

/// Eight independent keys of 12 levels, and labels that are noise unless a test adds to them.
class CrossSearchTest : public testing::Test {
 protected:
  static constexpr std::uint32_t kRows = 20'000;

  CrossSearchTest() {
    for (std::uint32_t source = 0; source < 8; ++source) {
      keys.push_back({{std::vector<std::uint32_t>(kRows), 12}, source});
      std::ranges::generate(keys.back().levels.of_row, [&] { return random.below(12); });
    }
    for (std::uint32_t row = 0; row < kRows; ++row) {
      labels.push_back(effect_of(random.next()));
      halves.push_back(static_cast<std::uint8_t>(random.below(2)));
    }
  }

  static float effect_of(std::uint64_t cell) {
    return static_cast<float>(SplitMix64(cell).below(2001)) / 1000 - 1;
  }

  void plant(const std::vector<std::size_t>& cross) {
    for (std::uint32_t row = 0; row < kRows; ++row) {
      std::uint64_t cell = cross.size() + cross.front();
      for (const std::size_t key : cross) {
        cell = 12 * cell + keys[key].levels.of_row[row];
      }
      labels[row] += effect_of(cell) / 2;
    }
  }

  std::set<std::set<std::size_t>> search() {
    std::set<std::set<std::size_t>> found;
    for (const FoundCross& cross :
         search_crosses(keys, {labels, halves, 1}, {.crosses_max = 8}).crosses) {
      found.emplace(cross.keys.begin(), cross.keys.end());
    }
    return found;
  }

  SplitMix64 random{3};
  std::vector<SearchKey> keys;
  std::vector<float> labels;
  std::vector<std::uint8_t> halves;
};

TEST_F(CrossSearchTest, FindsNothingInNoiseOrInAdditiveEffects) {
  EXPECT_TRUE(search().empty());
  plant({0});
  plant({1});
  EXPECT_TRUE(search().empty());
}

TEST_F(CrossSearchTest, FindsAPlantedPairAndTriple) {
  plant({0, 1});
  plant({2, 3, 4});
  const auto found = search();
  EXPECT_TRUE(found.contains({0, 1}));
  EXPECT_TRUE(found.contains({2, 3, 4}));
  EXPECT_LE(found.size(), 4U);
}

TEST_F(CrossSearchTest, IgnoresAnEffectThatDoesNotCarryOverToTheOtherHalf) {
  plant({0, 1});
  for (std::uint32_t row = 0; row < kRows; ++row) {  // Each cell is a group.
    halves[row] = (keys[0].levels.of_row[row] + keys[1].levels.of_row[row]) % 2 == 0 ? 0 : 1;
  }
  EXPECT_FALSE(search().contains({0, 1}));
}

}  // namespace
}  // namespace gradmill::ml
