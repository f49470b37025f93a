// Tables that somebody has made to take long.
#include <bit>
#include <cmath>
#include <ctime>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/checksum.h"
#include "table/read_table.h"
#include "table/value_counts.h"

namespace gradmill::table {
namespace {

/// Processor time, which other processes do not lengthen; a millisecond at least.
template <class Work>
double seconds_for(const Work& work) {
  const std::clock_t start = std::clock();
  work();
  return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC + 1e-3;
}

TEST(ChosenCells, WordsWithAlikeChecksumsTakeNoLongerThanOthers) {
  const auto seconds = [](std::uint64_t bits_that_are_0) {
    std::vector<std::string> words;
    for (int n = 0; words.size() < 30'000; ++n) {
      if (std::string word = "w" + std::to_string(n); (checksum(word) & bits_that_are_0) == 0) {
        words.push_back(std::move(word));
      }
    }
    return seconds_for([&] {
      TextPool pool;
      for (const std::string& word : words) {
        static_cast<void>(pool.place_of(word));
      }
    });
  };
  EXPECT_LT(seconds(0xF000), 10 * seconds(0));
}

TEST(ChosenCells, NumbersWithAlikeProductsTakeNoLongerThanOthers) {
  constexpr std::uint64_t kInverseOfGoldenRatio = 0xF1DE'83E1'9937'733D;
  const auto seconds = [](std::uint64_t factor) {
    std::vector<Cell> cells;
    for (std::uint64_t n = 0; n < 100'000; ++n) {
      if (const auto number = std::bit_cast<double>(n % 5000 * factor); std::isfinite(number)) {
        cells.push_back(Cell::of_number(number));
      }
    }
    Column column;
    column.cells = Cells(cells);
    return seconds_for([&] { EXPECT_GT(count_values(column).numbers, 4900U); });
  };
  EXPECT_LT(seconds(kInverseOfGoldenRatio), 10 * seconds(0x1234'5678'9ABC'DEF1));
}

TEST(ChosenCells, EmptyColumnsAtTheEndTakeNoLongerForAWideModel) {
  const std::string commas(20'000, ',');
  const std::string text = "a,b" + commas + "\n1,2" + commas + "\n3,4" + commas + "\n";
  std::vector<std::string> wanted = {"a", "b"};
  const auto read = [&] { EXPECT_EQ(table_of_text(text, "t", wanted).columns.size(), 2U); };
  const double for_two = seconds_for(read);
  for (int n = 0; n < 20'000; ++n) {
    wanted.push_back("c" + std::to_string(1000 + n % 9000));
  }
  EXPECT_LT(seconds_for(read), 10 * for_two);
}

}  // namespace
}  // namespace gradmill::table
