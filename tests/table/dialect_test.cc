#include "table/read/source/dialect.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gradmill::table {
namespace {

using testing::ElementsAre;

char delimiter_of(std::string_view text) { return detect_dialect(text).delimiter; }

TEST(Dialect, PicksTheDelimiterThatGivesEqualRowWidths) {
  EXPECT_EQ(delimiter_of("a,b c;d\n1,2\n"), ',');
  EXPECT_EQ(delimiter_of("a;b\n1;2\n"), ';');
  EXPECT_EQ(delimiter_of("a b\tc,d\n1 2\t3\n"), '\t');
  EXPECT_EQ(delimiter_of("a|b\n1|2\n"), '|');
  EXPECT_EQ(delimiter_of("  1.5   2\n 11.5  3\n"), ' ');
  EXPECT_EQ(delimiter_of("text\nwe love you\nso very bad\n"), ',');
}

TEST(Dialect, IgnoresDelimitersInsideQuotes) {
  EXPECT_EQ(delimiter_of("\"a;b\",1\n\"c;d\",2\n"), ',');
  EXPECT_EQ(delimiter_of("\"Smith, J\";1\n\"Jones\";2\n"), ';');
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
