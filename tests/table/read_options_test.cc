#include "table/read_options.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "table/cell_text.h"
#include "table/table_file.h"

namespace gradmill::table {
namespace {

using testing::ElementsAre;

std::vector<std::string> original_texts_of(const Table& table, std::size_t column) {
  std::vector<std::string> texts;
  for (std::size_t row = 0; row < table.rows(); ++row) {
    texts.push_back(table.columns.at(column).original_text(row));
  }
  return texts;
}

TEST(ReadOptions, BadRowsAndOriginalTextStayAlignedAcrossFiles) {
  const TableFile first("id,x\n007,1\nid,x\n008\nNA,3\n");
  const TableFile second("x,id\n4,1.50\n5,010,6\n7,12345678901234567890\n");
  const Table table = read_table(std::vector{first.path(), second.path()},
                                 {.on_bad_rows = OnBadRows::kKeep, .expected = {"id", "x"}});
  EXPECT_THAT(original_texts_of(table, 0),
              ElementsAre("007", "008", "NA", "1.50", "010", "12345678901234567890"));
  EXPECT_THAT(column_strings(table, 1), ElementsAre("1", "", "3", "4", "", "7"));
  ASSERT_EQ(table.bad_rows.size(), 2U);
  EXPECT_EQ(table.bad_rows[0].row, 1U);
  EXPECT_EQ(table.bad_rows[0].message, "line 4 has 1 field; expected 2");
  EXPECT_EQ(table.bad_rows[1].row, 4U);
}

TEST(ReadOptions, KeepsOriginalTextWithoutAHeaderOrLabel) {
  const Table table = parse_table(",\n007,1\n008\n009,3\n",
                                  "t",
                                  {.on_bad_rows = OnBadRows::kKeep, .expected = {"y", "id", "x"}});
  EXPECT_THAT(original_texts_of(table, 0), ElementsAre("", "007", "008", "009"));
  EXPECT_EQ(table.bad_rows.at(0).row, 2U);
}

TEST(DecimalSeparator, ParsesThreeDecimalPlacesExactly) {
  for (int digits = 1000; digits < 1'000'000; digits += 7) {
    std::string text = std::to_string(digits);
    text.insert(text.size() - 3, ".");
    ASSERT_EQ(parse_formatted_number("-" + text, '.'), -std::stod(text));
    ASSERT_EQ(parse_formatted_number(text, ','), digits);
  }
}

TEST(DecimalSeparator, DoesNotSplitASingleColumnAtDecimalCommas) {
  const Table single_column = parse_table("x\n5,25\n6\n8,5\n", "rows");
  ASSERT_EQ(single_column.columns.size(), 1U);
  EXPECT_EQ(single_column.columns[0].cells[0].number(), 5.25);
  for (const char* text : {"x\n5,250\n7,125\n",
                           "\"x\"\n5,25\n7,5\n",
                           "x\n5,25\n7,5\n<0,5\n8,75\n",
                           "\"x, kg\"\n5,25\n7,5\n"}) {
    EXPECT_EQ(parse_table(text, "one").columns.size(), 1U) << text;
  }
  EXPECT_EQ(parse_table("\"x\"\n\"3\",25\n\"7\",6\n", "of R").columns.size(), 2U);
  EXPECT_EQ(parse_table("x\n\"1,250\"\n\"12,000\"\n", "of Excel").delimiter, ',');
  EXPECT_EQ(parse_table("x\n1,25\n2,6\n3,5\n", "of R").columns.size(), 2U);
  for (const std::string above : {"Doses\nx,y\n", "# doses\n", "\n", "Doses\n\nx,y\n"}) {
    EXPECT_EQ(parse_table(above + "5,1\n7,0\n8,1\n4,0\n", "two").columns.size(), 2U) << above;
  }
}

}  // namespace
}  // namespace gradmill::table
