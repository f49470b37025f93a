// Numbers such as 1.234 get one reading per column, or training stops.
#include <cstddef>
#include <string>

#include <gtest/gtest.h>

#include "base/error.h"
#include "table/profile/schema.h"
#include "table/table_file.h"

namespace gradmill::table {
namespace {

/// Returns the first value of a table with 1,000 rows, or the code of its error. The rows are
/// `usual`, except for the row `odd` at `place`. A label follows after `delimiter`.
std::string first_value(char delimiter,
                        const std::string& usual,
                        const std::string& odd,
                        std::size_t place,
                        const TextFormat& format = {}) {
  std::string text = std::string("x") + delimiter + "z" + delimiter + "y\n";
  for (std::size_t row = 0; row < 1000; ++row) {
    text += (row == place ? odd : usual) + delimiter + (row % 2 == 0 ? "a\n" : "b\n");
  }
  try {
    Table table = parse_table(text, "table", {.format = format});
    static_cast<void>(infer_schema(table, {.types = {{"x", ColumnType::kNumber}}}));
    return column_strings(table, 0).front();
  } catch (const Error& error) {
    return error.diagnostic().code;
  }
}

TEST(SeparatorChoice, OneTypoDecidesNothing) {
  for (const std::size_t place : {3U, 900U}) {
    EXPECT_EQ(first_value(',', "4.217,1", "4.217,\"1,2\"", place), "4.217");
    EXPECT_EQ(first_value(',', "4.217,1", "4.217,1.250.000", place), "4.217");
    EXPECT_EQ(first_value(',', "4.217,1", "\"4,2\",1", place), "4.217");
    EXPECT_EQ(first_value(',', "\"86,116\",1", "\"45,00\",1", place), "86116");
    EXPECT_EQ(first_value(';', "4.217;1", "4.217;1,2", place), "ambiguous_decimal");
    EXPECT_EQ(first_value('\t', "86,116\t1", "45,00\t1", place), "ambiguous_decimal");
    EXPECT_EQ(first_value('|', "7.492|1", "2,5|1", place), "ambiguous_decimal");
  }
}

TEST(SeparatorChoice, FollowsTheOptionAndThenTheOtherColumns) {
  EXPECT_EQ(first_value(';', "7.492;1,5", "1.000;2", 3), "7492");
  EXPECT_EQ(first_value(';', "7.492;1.5", "1.000;2", 3), "7.492");
  EXPECT_EQ(first_value(';', "7,492;1.5", "1,000;2", 3), "7492");
  EXPECT_EQ(first_value(';', "7.492;1,5", "1.000;2", 3, {.decimal = '.'}), "7.492");
  EXPECT_EQ(first_value(';', "7.492;1", "1.000;2", 3, {.decimal = ','}), "7492");
}

TEST(SeparatorChoice, RefusesFractionsThatNoProgramWouldWrite) {
  EXPECT_EQ(first_value(',', "2.500,1", "950,2", 3), "ambiguous_decimal");
  EXPECT_EQ(first_value(',', "2.501,1", "950,2", 3), "2.501");
}

}  // namespace
}  // namespace gradmill::table
