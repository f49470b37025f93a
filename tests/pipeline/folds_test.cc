#include "pipeline/plan/folds.h"

#include <map>
#include <string>
#include <vector>

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "table/profile/row_order.h"
#include "table/table_file.h"

namespace gradmill::pipeline {
namespace {

class Folds : public testing::Test {
 protected:
  /// Creates rows_per_key[k] rows with the key k, and selects the key column with `option`.
  void load(std::string table::SchemaOptions::* option, const std::vector<int>& rows_per_key) {
    std::string text = "key,x,label\n";
    for (std::size_t key = 0; key < rows_per_key.size(); ++key) {
      for (int n = 0; n < rows_per_key[key]; ++n) {
        text += fmt::format("{},{}.5,{}\n", key, text.size(), n % 2);
      }
    }
    table::SchemaOptions options;
    options.*option = "key";
    table_ = table::table_of(text);
    schema_ = table::infer_schema(table_, options);
    rows_ = table::canonical_row_order(table_, schema_);
    groups_ = RowGroups::of_column(table_, schema_, rows_);
  }

  /// Returns the keys of each fold's rows, and expects equal keys to share a block.
  std::vector<std::vector<double>> keys_by_fold(std::uint32_t folds) const {
    const std::vector<std::uint8_t> blocks = assign_blocks(table_, schema_, rows_, groups_, folds);
    std::vector<std::vector<double>> keys(folds);
    std::map<double, std::uint32_t> block_of;
    for (std::size_t n = 0; n < rows_.size(); ++n) {
      const double key = table_.columns[0].cells[rows_[n]].number();
      const std::uint32_t block = blocks.at(n);
      EXPECT_LT(block, (schema_.time ? 4 : 2) * folds);
      EXPECT_EQ(block_of.try_emplace(key, block).first->second, block);
      keys[block % folds].push_back(key);
    }
    return keys;
  }

  table::Table table_;
  table::Schema schema_;
  std::vector<std::uint32_t> rows_;
  RowGroups groups_;
};

TEST_F(Folds, KeepGroupsTogetherAndBalanceRows) {
  load(&table::SchemaOptions::group, {1, 2, 3, 4, 5, 6, 7});
  EXPECT_THAT(keys_by_fold(4), testing::Each(testing::SizeIs(7)));
  EXPECT_EQ(groups_.fold_count(8), 7U);
}

TEST_F(Folds, KeepADominantGroupForTraining) {
  load(&table::SchemaOptions::group, {3, 50, 4});
  EXPECT_EQ(hold_out_fold(table_, schema_, rows_, groups_).size(), 3U);
  EXPECT_EQ(rows_.size(), 54U);
}

TEST_F(Folds, HoldOutTheLatestFifth) {
  load(&table::SchemaOptions::time, std::vector<int>(10, 2));
  EXPECT_THAT(hold_out_fold(table_, schema_, rows_, groups_),
              testing::UnorderedElementsAre(16U, 17U, 18U, 19U));
}

TEST_F(Folds, NeverHoldOutTheEarliestTime) {
  load(&table::SchemaOptions::time, {30, 2});
  EXPECT_THAT(hold_out_fold(table_, schema_, rows_, groups_),
              testing::UnorderedElementsAre(30U, 31U));
}

TEST_F(Folds, SpreadRecentPeriodsOverAllFolds) {
  load(&table::SchemaOptions::time, std::vector<int>(40, 2));
  EXPECT_THAT(keys_by_fold(4), testing::Each(testing::Contains(testing::Ge(36))));
}

}  // namespace
}  // namespace gradmill::pipeline
