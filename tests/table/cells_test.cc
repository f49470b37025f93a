#include "table/cells.h"

#include <malloc.h>

#include <algorithm>
#include <cmath>
#include <random>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/spilled_bytes.h"
#include "model/formats/error_of.h"
#include "table/encode/encoder.h"
#include "table/peak_memory.h"
#include "table/table_file.h"

namespace gradmill::table {
namespace {

/// Returns cells on both sides of each codec's range limits.
std::vector<Cell> edge_cells() {
  std::vector<Cell> cells = {Cell()};
  for (const double number :
       {0.0, 1e-9, 1e-10, 0.1 + 0.2, double{0.1F}, 0x1p-149, 4.9e-324, 0x1.8p52, 1e39, 1.7e308}) {
    cells.insert(cells.end(), {Cell::of_number(number), Cell::of_number(-number)});
  }
  for (const double limit :
       {0x1p1, 0x1p6, 0x1p7, 0x1p8, 0x1p14, 0x1p15, 0x1p30, 0x1p31, 0x1p32 - 2}) {
    for (const double near : {limit - 2, limit - 1, limit, limit + 1}) {
      cells.insert(cells.end(),
                   {Cell::of_text(static_cast<std::uint32_t>(near)),
                    Cell::of_number(near),
                    Cell::of_number(-near),
                    Cell::of_number(near / 100)});
    }
  }
  return cells;
}

/// Compares cells bitwise, so -0 differs from 0.
bool are_same_cells(const Cells& cells, const std::vector<Cell>& plain) {
  return std::equal(cells.begin(), cells.end(), plain.begin(), plain.end());
}

/// Returns random fixed-point decimals, occasionally including one boundary value.
std::vector<Cell> random_run(std::mt19937& random, unsigned bits, double scale) {
  static const std::vector<Cell> edges = edge_cells();
  std::vector<Cell> run(1 + random() % (1U << random() % 16));
  for (Cell& cell : run) {
    cell = Cell::of_number(static_cast<double>(random() >> (32 - bits)) / scale);
  }
  if (random() % 8 == 0) {
    run[random() % run.size()] = edges[random() % edges.size()];
  }
  return run;
}

TEST(Cells, RoundTripEveryPairOfBoundaryValues) {
  const std::vector<Cell> edges = edge_cells();
  for (const Cell first : edges) {
    for (const Cell second : edges) {
      Cells cells;
      cells.push_back(first);
      cells.push_back(second);
      ASSERT_TRUE(are_same_cells(cells, {first, second}))
          << testing::PrintToString(std::pair(first, second));
    }
  }
}

TEST(Cells, MatchAVectorAfterRandomAppendsAndErases) {
  for (unsigned seed = 0; seed < 96; ++seed) {
    std::mt19937 random(seed);
    Cells cells;
    std::vector<Cell> plain;
    while (plain.size() < 2 * Cells::kChunkCells) {
      const std::vector<Cell> run = random_run(random, 1 + seed % 32, std::pow(10, seed % 5));
      cells.append(run);
      plain.insert(plain.end(), run.begin(), run.end());
      if (random() % 8 == 0) {
        const std::size_t row = random() % 2 == 0 ? 0 : random() % plain.size();
        cells.erase({&row, 1});
        plain.erase(plain.begin() + static_cast<std::ptrdiff_t>(row));
      }
    }
    ASSERT_TRUE(are_same_cells(cells, plain)) << "seed " << seed;
    std::erase_if(plain, [](Cell cell) { return cell.is_number(); });
    ASSERT_TRUE(are_same_cells(cells.without_numbers(), plain)) << "seed " << seed;
  }
}

TEST(Cells, UseTheNarrowestCodec) {
  const auto bytes_of = [](double number, Cell other) {
    return Cells(std::vector{Cell::of_number(number), other}).bytes() / 2;
  };
  EXPECT_EQ(bytes_of(255, Cell::of_number(0)), 1U);
  EXPECT_EQ(bytes_of(-5.1, Cell::of_text(60)), 1U);
  EXPECT_EQ(bytes_of(255, Cell()), 2U);
  EXPECT_EQ(bytes_of(-99'999.9999, Cell::of_text(1'000'000)), 4U);
  EXPECT_EQ(bytes_of(0.1F, Cell()), 4U);
  EXPECT_EQ(bytes_of(0x1p-149, Cell()), 8U);
  EXPECT_EQ(bytes_of(0.1 + 0.2, Cell()), 8U);
}

TEST(Cells, WidenOnlyTheChunkWithAnOutlier) {
  Cells cells;
  for (std::size_t row = 0; row < 3 * Cells::kChunkCells; ++row) {
    cells.push_back(Cell::of_number(row == 20'000 ? 1e300 : 7));
  }
  EXPECT_EQ(cells.bytes(), (1 + 8 + 1) * Cells::kChunkCells);
}

TEST(Cells, SpillToDiskAndRemainAppendable) {
  const SharedBytes filler = share_or_spill(std::string(kUnspilledBytesMax, 'x'));
  std::vector<Cell> plain(1'000'000);
  for (std::size_t row = 0; row < plain.size(); ++row) {
    plain[row] = Cell::of_number(std::sqrt(row));
  }
  const auto heap_bytes = [] {
    ::malloc_trim(0);
    return uses_glibc_allocator() ? process_status_bytes("RssAnon:") : 0;
  };
  const std::size_t before = heap_bytes();
  const Cells start{std::span<const Cell>(plain).first(400'000)};
  Cells all = start;
  all.append(std::span(plain).subspan(start.size()));
  EXPECT_LT(heap_bytes(), before + all.bytes() / 10);
  EXPECT_TRUE(are_same_cells(all, plain));
  plain.resize(400'000);
  EXPECT_TRUE(are_same_cells(start, plain));
}

TEST(SelectRows, ErrorsReportTheOriginsOfRows) {
  Table part = select_rows(table_of("7,0\n8,1\nelm,0\n9,1\n"), std::vector{0U, 2U});
  EXPECT_THAT(column_strings(part, 0), testing::ElementsAre("7", "elm"));
  set_origins(part, std::make_shared<RowOrigins>(RowOrigins{{{0, 1}, {0, 3}}, {{0, "a.csv"}}}));
  EXPECT_THAT(formats::error_of([&] { return Encoder::plain(1, 1).encode(part, std::vector{1U}); }),
              testing::HasSubstr("has 'elm' in line 3 of a.csv"));
}

}  // namespace
}  // namespace gradmill::table
