#include <algorithm>
#include <fstream>
#include <map>
#include <random>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/formats/npy_array.h"
#include "model/formats/error_of.h"
#include "table/peak_memory.h"
#include "table/profile/schema.h"
#include "table/table_file.h"
#include "table/zip_writer.h"

namespace gradmill::table {
namespace {

#ifdef __SANITIZE_ADDRESS__
constexpr std::size_t kManyRows = 100'000;
#else
constexpr std::size_t kManyRows = 10'000'000;
#endif

TEST(LargeTable, TenMillionRowsNeedOnlyTheMemoryOfTheirCells) {
  std::string block;
  for (int n = 0; n < 1000; ++n) {
    block += std::to_string(n / 2) + ".25," + std::to_string(n % 2) + "\r\n";
  }
  const TableFile file("x,label\r\n");
  std::ofstream to(file.path(), std::ios::app);
  for (std::size_t rows = 0; rows < kManyRows; rows += 1000) {
    to << block;
  }
  to.close();
  Schema schema;
  const double peak =
      peak_memory_of([&] { schema = schema_of(read_table(std::vector{file.path()}), {}); });
  if (uses_glibc_allocator()) {
    EXPECT_LT(peak, (4 + 1) * kManyRows + 8e6);
  }
  EXPECT_EQ(schema.rows, kManyRows);
  EXPECT_EQ(schema.columns[0].values, 500U);
  EXPECT_EQ(schema.classes.at(1).rows, kManyRows / 2);
}

TEST(LargeTable, NpyFileIsStreamed) {
  const std::size_t rows = kManyRows / 10;
  const std::string header = formats::npy_header("<f8", {rows, 5});
  const TableFile file(header);
  const auto read = [&] { return read_table(std::vector{file.path()}); };
  for (const std::size_t bytes : {40 * rows - 1, 80 * rows}) {
    std::filesystem::resize_file(file.path(), header.size() + bytes);
    EXPECT_THAT(formats::error_of(read),
                testing::HasSubstr("has " + std::to_string(bytes) + " bytes of data"));
  }
  std::filesystem::resize_file(file.path(), header.size() + 40 * rows);
  const double peak = peak_memory_of([&] { EXPECT_EQ(read().rows(), rows); });
  if (uses_glibc_allocator()) {
    EXPECT_LT(peak, 5 * rows + 8e6);
  }
}

TEST(LargeTable, NpzArchiveIsStreamed) {
  const std::size_t rows = kManyRows / 10;
  const TableFile file(formats::write_zip(
      {{"a.npy", formats::npy_header("<f8", {rows, 5}) + std::string(40 * rows, 0)}}));
  const double peak =
      peak_memory_of([&] { EXPECT_EQ(read_table(std::vector{file.path()}).rows(), rows); });
  if (uses_glibc_allocator()) {
    EXPECT_LT(peak, 5 * rows + 8e6);
  }
}

std::string long_text(std::size_t n) {
  return "it was " + std::string(1000, 'o') + std::to_string(n);
}

TEST(LargeTable, LongTextSpillsToDisk) {
  const std::size_t rows = kManyRows / 100;
  const TableFile file("remark,x,label\n");
  std::ofstream to(file.path(), std::ios::app);
  for (std::size_t n = 0; n < rows; ++n) {
    to << long_text(n) << ',' << n % 7 << ',' << n % 2 << '\n';
  }
  to.close();
  Schema schema;
  const double peak =
      peak_memory_of([&] { schema = schema_of(read_table(std::vector{file.path()}), {}); });
  if (uses_glibc_allocator()) {
    EXPECT_LT(peak, 150 * rows + 8e6);
  }
  EXPECT_EQ(schema.columns[0].type, ColumnType::kText);
  EXPECT_EQ(schema.columns[0].values, rows);
}

TEST(TextPool, FindsSpilledStringsWhenPoolsShareAFile) {
  TextPool pool;
  for (std::uint32_t n = 0; n < 1000; ++n) {
    ASSERT_EQ(pool.intern(long_text(n)), n);
  }
  TextPool first = std::exchange(pool, {});
  for (std::uint32_t n = 0; n < 1000; ++n) {
    ASSERT_EQ(pool.intern(long_text(n + 5000)), n);
    ASSERT_EQ(first.intern(long_text(n)), n);
    ASSERT_EQ(first[n], long_text(n));
    ASSERT_EQ(first.compare(n, 500) < 0, long_text(n) < long_text(500));
  }
}

TEST(LargeTable, ChunkBoundaryMayFallAnywhereInARow) {
  const std::string row = "-1.5e1,\"a\"\"\n\",\"7\"\r\n";
  const std::string long_row = "1," + std::string(1000, 'x') + ",2\n";
  std::string text;
  for (int n = 0; n < 360; ++n) {
    text += n < 260 ? long_row : row;  // The 256 KiB chunk boundary falls among the short rows.
  }
  for (std::size_t shift = 0; shift < row.size(); ++shift) {
    const Table table = table_of(std::string(shift, '\n') + text);
    ASSERT_EQ(table.rows(), 360U);
    for (const Column& column : table.columns) {
      EXPECT_EQ(std::count(column.cells.begin(), column.cells.end(), column.cells[359]), 100);
    }
  }
}

TEST(LargeTable, HugeLineIsRejectedEarly) {
  const TableFile file("a,b\n1,2\n" + std::string(18U << 20U, '7'));
  std::filesystem::resize_file(file.path(), std::size_t{2} << 30U);
  EXPECT_THAT(formats::error_of([&] { return read_table(std::vector{file.path()}); }),
              testing::HasSubstr("line 3 is longer than 16 MiB"));
}

TEST(LargeTable, HundredThousandValuesAreRejectedOnlyAsClasses) {
  std::string text = "user,x,label\n";
  for (int n = 0; n < 200'000; ++n) {
    text += "u" + std::to_string(n / 2) + (n % 2 == 0 ? ",1,0\n" : ",2,1\n");
  }
  const Table table = table_of(text);
  SchemaOptions options;
  const auto describe = [&] { return schema_of(table, options); };
  EXPECT_TRUE(describe().is_feature(0));
  options.label = "user";
  EXPECT_THAT(formats::error_of(describe), testing::HasSubstr("'user' has 100000 classes"));
}

TEST(ValueCounts, MatchAMapAtLowAndHighCardinality) {
  std::mt19937 random(1);
  for (const int largest : {9, 30'000}) {
    Column column;
    std::map<double, std::uint64_t> expected;
    for (int n = 0; n < 30'000; ++n) {
      const double number = std::uniform_int_distribution(-largest, largest)(random) / 7.0;
      ++expected[number];
      column.cells.append(std::vector{Cell::of_number(number), Cell()});
    }
    const std::vector<ValueCount> found = count_values(column).values;
    EXPECT_TRUE(std::equal(
        found.begin(), found.end(), expected.begin(), expected.end(), [](auto cell, auto other) {
          return cell.value.number() == other.first && cell.rows == other.second;
        }));
  }
}

}  // namespace
}  // namespace gradmill::table
