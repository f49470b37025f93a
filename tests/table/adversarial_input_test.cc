// Tests that adversarial input, such as hash collisions, does not cause quadratic running time.
#include <bit>
#include <cmath>
#include <ctime>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/checksum.h"
#include "table/profile/value_counts.h"
#include "table/read/read_table.h"

namespace gradmill::table {
namespace {

/// Returns the CPU seconds used by `work`, plus 1 ms. CPU time is unaffected by other processes.
template <class Work>
double cpu_seconds(const Work& work) {
  const std::clock_t start = std::clock();
  work();
  return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC + 1e-3;
}

TEST(AdversarialInput, CollidingChecksumsDoNotSlowInterning) {
  const auto seconds = [](std::uint64_t bits_that_are_0) {
    std::vector<std::string> words;
    for (int n = 0; words.size() < 30'000; ++n) {
      if (std::string word = "w" + std::to_string(n); (checksum(word) & bits_that_are_0) == 0) {
        words.push_back(std::move(word));
      }
    }
    return cpu_seconds([&] {
      TextPool pool;
      for (const std::string& word : words) {
        static_cast<void>(pool.intern(word));
      }
    });
  };
  EXPECT_LT(seconds(0xF000), 10 * seconds(0));
}

TEST(AdversarialInput, CollidingMultiplicativeHashesDoNotSlowCounting) {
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
    return cpu_seconds([&] { EXPECT_GT(count_values(column).numbers, 4900U); });
  };
  EXPECT_LT(seconds(kInverseOfGoldenRatio), 10 * seconds(0x1234'5678'9ABC'DEF1));
}

TEST(AdversarialInput, TrailingEmptyColumnsAreDroppedQuicklyForAWideModel) {
  const std::string commas(20'000, ',');
  const std::string text = "a,b" + commas + "\n1,2" + commas + "\n3,4" + commas + "\n";
  std::vector<std::string> expected = {"a", "b"};
  const auto read = [&] {
    EXPECT_EQ(parse_table(text, "t", {.expected = expected}).columns.size(), 2U);
  };
  const double for_two = cpu_seconds(read);
  for (int n = 0; n < 20'000; ++n) {
    expected.push_back("c" + std::to_string(1000 + n % 9000));
  }
  EXPECT_LT(cpu_seconds(read), 10 * for_two);
}

}  // namespace
}  // namespace gradmill::table
