#include "base/plain_text.h"

#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace gradmill {
namespace {

using namespace std::string_literals;

// Unsafe strings and their escaped forms.
const std::map<std::string, std::string>& unseen() {
  static const std::map<std::string, std::string> all = {
      {"\x1b[2J", R"(\x1b[2J)"},
      {"\0"s, R"(\x00)"},
      {"a\r\nb\tc", R"(a\x0d\x0ab\x09c)"},
      {"\x7f", R"(\u007f)"},
      {"\u009b31m", R"(\u009b31m)"},
      {"\x9b"
       "31m",
       R"(\x9b31m)"},
      {"\u202egnp.exe", R"(\u202egnp.exe)"},
      {"\u2066\u2069\u200e\u200f\u061c", R"(\u2066\u2069\u200e\u200f\u061c)"},
      {"\u2028\u2029", R"(\u2028\u2029)"},
      {"cham\u200bpion\ufeff\u00ad", R"(cham\u200bpion\ufeff\u00ad)"},
      {"cham\u200dpion", R"(cham\u200dpion)"},
      {"\U000e0041", R"(\udb40\udc41)"},
      {"\xc0\xaf\xed\xa0\x80\xe2\x82", R"(\xc0\xaf\xed\xa0\x80\xe2\x82)"},
  };
  return all;
}

TEST(PlainText, LeavesPrintableTextUnchanged) {
  for (const std::string text : {"",
                                 "a b~",
                                 "\u2192\uFE0F",
                                 R"(C:\new "x" \d)",
                                 "Grüße, Ελλάδα, Москва",
                                 "数字 かな 한국어",
                                 "עברית العربية",
                                 "می\u200cخواهم",
                                 "क्\u200dष",
                                 "\U0001F469\u200D\U0001F52C \u2764\uFE0F\u200D\U0001F525"}) {
    EXPECT_TRUE(is_plain_text(text)) << text;
    EXPECT_EQ(plain_line(text), text);
    EXPECT_EQ(plain_lines(text), text);
    EXPECT_EQ(plain_value(text), text);
  }
}

TEST(PlainText, EscapesUnsafeCharacters) {
  for (const auto& [text, plain] : unseen()) {
    EXPECT_FALSE(is_plain_text(text)) << plain;
    EXPECT_EQ(plain_line(text), plain);
    EXPECT_EQ(plain_value(text), plain);
    EXPECT_EQ(plain_line(plain), plain) << "twice is once";
  }
  EXPECT_EQ(plain_lines("a\n\x1b\n"), "a\n\\x1b\n");
}

TEST(PlainText, ValuesThatDifferStayDifferent) {
  const std::vector<std::string> values = {"\x1b",
                                           R"(\x1b)",
                                           R"(\\x1b)",
                                           "\\\x1b",
                                           R"(\x5cx1b)",
                                           "\u202e",
                                           R"(\u202e)",
                                           "\x9b",
                                           "\u009b"};
  std::map<std::string, std::string> seen;
  for (const std::string& value : values) {
    const auto [other, is_new] = seen.emplace(plain_value(value), value);
    EXPECT_TRUE(is_new) << other->first;
  }
}

TEST(PlainText, IsQuotedInWholeCharacters) {
  EXPECT_EQ(quoted_value("a b", 3), "'a b'");
  EXPECT_EQ(quoted_value("a bc", 3), "'a b...'");
  EXPECT_EQ(quoted_value("aüb", 2), "'a...'");
  EXPECT_EQ(quoted_value("a\U0001F469", 4), "'a...'");
  EXPECT_EQ(quoted_value("\x1b\xff", 2), R"('\x1b\xff')");
  EXPECT_EQ(quoted_value("", 3), "''");
}

TEST(PlainText, MeasuresDisplayWidth) {
  EXPECT_EQ(columns_of("Grüße"), 5U);
  EXPECT_EQ(columns_of("u\u0308"), 1U);
  EXPECT_EQ(columns_of("数字"), 4U);
  EXPECT_EQ(columns_of("\U0001F600"), 2U);
  EXPECT_EQ(cut_to_columns("数字", 3), "数");
  EXPECT_EQ(cut_to_columns("ab", 3), "ab");
}

}  // namespace
}  // namespace gradmill
