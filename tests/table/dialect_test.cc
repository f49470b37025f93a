#include "table/read/source/dialect.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "table/read/source/decimal_separator.h"

namespace gradmill::table {
namespace {

using testing::ElementsAre;

/// Returns the detected field delimiter and decimal separator.
std::pair<char, char> separators_of(std::string_view text) {
  const char delimiter = detect_dialect(text).delimiter;
  return {delimiter,
          detect_decimal_separator(sample_rows(text, {delimiter}), delimiter, {})
              .separator.value_or('.')};
}

TEST(Dialect, PicksTheDelimiterThatGivesEqualRowWidths) {
  EXPECT_EQ(separators_of("a,b c;d\n1,2\n"), std::pair(',', '.'));
  EXPECT_EQ(separators_of("a;b\n1;2\n"), std::pair(';', '.'));
  EXPECT_EQ(separators_of("a b\tc,d\n1 2\t3\n"), std::pair('\t', '.'));
  EXPECT_EQ(separators_of("a|b\n1|2\n"), std::pair('|', '.'));
  EXPECT_EQ(separators_of("  1.5   2\n 11.5  3\n"), std::pair(' ', '.'));
  EXPECT_EQ(separators_of("text\nwe love you\nso very bad\n"), std::pair(',', '.'));
}

TEST(Dialect, DetectsTheDecimalSeparator) {
  EXPECT_EQ(separators_of("3,56;2388,0;1\n-0,1;1,2;0\n"), std::pair(';', ','));
  EXPECT_EQ(separators_of("3.56;2,388.0;1\n"), std::pair(';', '.'));
  EXPECT_EQ(separators_of("1.234,5;1\n"), std::pair(';', ','));
  EXPECT_EQ(separators_of("\"0,5\",1\n\"12,25\",2\n"), std::pair(',', ','));
  EXPECT_EQ(separators_of("\"1,234\",1.5\n"), std::pair(',', '.'));
}

TEST(Dialect, IgnoresDelimitersInsideQuotes) {
  EXPECT_EQ(separators_of("\"a;b\",1\n\"c;d\",2\n"), std::pair(',', '.'));
  EXPECT_EQ(separators_of("\"Smith, J\";1\n\"Jones\";2\n"), std::pair(';', '.'));
}

TEST(Fields, FollowRfc4180) {
  const Dialect commas;
  EXPECT_THAT(first_rows("a,\"b \"\"c\"\",\nd\", e \r\n", commas, 9),
              ElementsAre(ElementsAre("a", "b \"c\",\nd", "e")));
  EXPECT_THAT(first_rows("1,2\r3,4\r\r5,\n", commas, 9),
              ElementsAre(ElementsAre("1", "2"), ElementsAre("3", "4"), ElementsAre("5", "")));
  EXPECT_THAT(first_rows("\"a\"b,\"c\" \n", commas, 9), ElementsAre(ElementsAre("ab", "c")));
  EXPECT_THAT(first_rows("1,2\n3,", commas, 9), ElementsAre(ElementsAre("1", "2")))
      << "the last row is incomplete";
}

}  // namespace
}  // namespace gradmill::table
