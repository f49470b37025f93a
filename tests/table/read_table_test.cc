#include "table/read/read_table.h"

#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <deque>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/diagnostic_texts.h"
#include "base/formats/npy_array.h"
#include "base/number_text.h"
#include "model/formats/error_of.h"
#include "table/plain_number.h"
#include "table/table_file.h"
#include "table/zip_writer.h"

namespace gradmill::table {
namespace {

using formats::error_of;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;

std::vector<std::string> names_of(const Table& table) {
  std::vector<std::string> names;
  for (const Column& column : table.columns) {
    names.push_back(column.name);
  }
  return names;
}

/// The formatting conventions of a program that exports tables.
struct Style {
  const char* name = "";
  char delimiter = ',';
  char decimal = '.';
  std::string end = "\n";
  std::string missing_marker = "";
  bool quotes_all = false;
  enum { kPlain, kUtf8Bom, kUtf16, kUtf16Big, kGzip } packed = kPlain;
};

std::string in_quotes(const std::string& text) {
  std::string all = "\"";
  for (const char byte : text) {
    all += byte == '"' ? "\"\"" : std::string(1, byte);
  }
  return all + '"';
}

std::string packed(const std::string& text) {
  const TableFile file("");
  gzFile to = ::gzopen(file.path().c_str(), "wb");
  ::gzwrite(to, text.data(), static_cast<unsigned>(text.size()));
  ::gzclose(to);
  std::ifstream from(file.path(), std::ios::binary);
  return {std::istreambuf_iterator<char>(from), {}};
}

std::string in_utf16(const std::string& text, bool is_big) {
  std::string all = is_big ? "\xFE\xFF" : "\xFF\xFE";
  for (const char byte : text) {  // Handles ASCII only.
    all += is_big ? std::string({'\0', byte}) : std::string({byte, '\0'});
  }
  return all;
}

std::string written(const std::vector<std::vector<std::string>>& rows, const Style& style) {
  std::string text;
  for (const auto& row : rows) {
    for (std::size_t n = 0; n < row.size(); ++n) {
      std::string field = row[n].empty() ? style.missing_marker : row[n];
      const bool is_number = field.find_first_not_of("0123456789.-e+") == std::string::npos;
      if (is_number && style.decimal != '.' && field.find('.') != std::string::npos) {
        field[field.find('.')] = style.decimal;
      }
      const bool needs =
          field.find_first_of(std::string("\"\r\n") + style.delimiter) != std::string::npos;
      text += (n == 0 ? "" : std::string(1, style.delimiter));
      text += style.quotes_all || needs ? in_quotes(field) : field;
    }
    text += style.end;
  }
  switch (style.packed) {
    case Style::kUtf8Bom:
      return "\xEF\xBB\xBF" + text;
    case Style::kUtf16:
    case Style::kUtf16Big:
      return in_utf16(text, style.packed == Style::kUtf16Big);
    case Style::kGzip:
      return packed(text);
    default:
      return text;
  }
}

class Styles : public testing::TestWithParam<Style> {};

TEST_P(Styles, GiveTheSameTable) {
  const std::vector<std::vector<std::string>> rows = {
      {"size", "kind", "note", "2020"},
      {"-1.25", "elm", "says \"no\", twice", "7"},
      {"", "ash", "two\nlines", "0.0625"},
      {"1234.5", "", "a;b|c", "-3"},
      {"0", "elm", "plain", ""},
  };
  const Table table = table_of(written(rows, GetParam()));
  EXPECT_TRUE(table.has_header);
  ASSERT_EQ(names_of(table), rows.front());
  ASSERT_EQ(table.rows(), rows.size() - 1);
  for (std::size_t row = 1; row < rows.size(); ++row) {
    for (std::size_t n = 0; n < rows[row].size(); ++n) {
      EXPECT_EQ(column_strings(table, n)[row - 1], rows[row][n]);
    }
  }
  EXPECT_EQ(table.columns[0].cells[0].number(), -1.25);
}

INSTANTIATE_TEST_SUITE_P(
    All,
    Styles,
    testing::Values(
        Style{.name = "Csv"},
        Style{.name = "Pandas", .missing_marker = "NaN"},
        Style{.name = "R", .missing_marker = "NA", .quotes_all = true},
        Style{.name = "Excel", .end = "\r\n", .packed = Style::kUtf8Bom},
        Style{.name = "ExcelEuropean", .delimiter = ';', .decimal = ',', .end = "\r\n"},
        Style{.name = "ExcelUnicode", .delimiter = '\t', .end = "\r\n", .packed = Style::kUtf16},
        Style{.name = "Utf16Big", .packed = Style::kUtf16Big},
        Style{.name = "OldMac", .end = "\r"},
        Style{.name = "Postgres", .delimiter = '\t', .missing_marker = "\\N"},
        Style{.name = "Uci", .missing_marker = "?"},
        Style{.name = "Pipes", .delimiter = '|', .missing_marker = "NULL"},
        Style{.name = "Gzip", .packed = Style::kGzip}),
    [](const auto& style) { return std::string(style.param.name); });

TEST(ReadTable, DetectsAHeaderRow) {
  EXPECT_THAT(names_of(table_of("a,b\n1,2\n")), ElementsAre("a", "b"));
  EXPECT_THAT(names_of(table_of("1,x\n2,y\n3,x\n")), ElementsAre("1", "2"));
  EXPECT_THAT(names_of(table_of("red,x\nblue,y\nred,x\n")), ElementsAre("1", "2"))
      << "'red' recurs in its column";
  EXPECT_THAT(names_of(table_of("colour,kind\nred,x\nblue,y\n")), ElementsAre("colour", "kind"));
  EXPECT_THAT(names_of(table_of("0,1,2,3\n.5,7.5,8,1\n.25,1.5,9,0\n")),
              ElementsAre("0", "1", "2", "3"))
      << "the default column names of pandas";
  EXPECT_THAT(names_of(table_of("?,2.5\n1,3.5\n")), ElementsAre("1", "2"));
  EXPECT_THAT(names_of(table_of("\"a\" \"b\"\n\"1\" 2.5 3.5\n\"2\" 4.5 5.5\n")),
              ElementsAre("row", "a", "b"))
      << "R does not name the first column";
}

TEST(ReadTable, UsesExpectedNamesToDetectTheHeaderOfAShortFile) {
  const auto names = [](std::string_view text, const std::vector<std::string>& wanted) {
    const TableFile file(text);
    return names_of(read_table(std::vector{file.path()}, {.expected = wanted}));
  };
  EXPECT_THAT(names("2020,2021\n1,2\n", {"2021", "x"}), ElementsAre("1", "2"));
  EXPECT_THAT(names("kind,2021\nelm,2\n", {"2021", "kind"}), ElementsAre("kind", "2021"));
  EXPECT_THAT(names("443,490,560\n1,2,3\n", {"443", "490", "560", "fat"}),
              ElementsAre("443", "490", "560"))
      << "prediction input has no label column";
  EXPECT_THAT(names("smoker,sex\nsmoker,m\nno,f\n", {"sex", "smoker", "cost"}),
              ElementsAre("smoker", "sex"));
  EXPECT_THAT(names(",443,490,560\n0,1,2,3\n", {"row", "443", "490", "560", "fat"}),
              ElementsAre("row", "443", "490", "560"));
  EXPECT_THAT(names("0,1\n1,1\n", {"0", "1", "y"}), ElementsAre("1", "2"));
  EXPECT_THAT(names("1,2,3\n1,2,2\n", {"1", "2", "3", "y"}), ElementsAre("1", "2", "3"));
  EXPECT_THAT(names("0,1,2\n0,1,1\n", {"0", "1", "2", "y"}), ElementsAre("1", "2", "3"));
  EXPECT_THAT(names("0,1,2,3\n", {"1", "2", "3"}), ElementsAre("1", "2", "3", "4"))
      << "a data row for a model trained without a header";
  EXPECT_THAT(names("a,b\n1,2\n", {"1", "2"}), ElementsAre("a", "b"));
}

TEST(ReadTable, FirstRowOfIdenticalMarkersIsData) {
  const std::vector<std::string> wanted = {"1", "2", "3"};
  EXPECT_EQ(parse_table("-,-,-\n1,2,3\n4,5,6\n", "t", {.expected = wanted}).rows(), 3U);
  EXPECT_EQ(parse_table("-,,-\n1,2,3\n4,5,6\n", "t", {.expected = wanted}).rows(), 3U);
}

TEST(ReadTable, AllMissingFirstRowIsDataWithAnyDelimiter) {
  for (const char* const text :
       {",,\n1,2,3\n4,5,6\n", "\t\t\n1\t2\t3\n4\t5\t6\n", "\n\t\t\r\n\t\t\r\n4\t5\t6\r\n"}) {
    EXPECT_EQ(table_of(text).rows(), 3U) << text;
  }
  for (const char* const text : {"\t\na\tb\nelm\tred\nash\tred\n", ",\na,b\nelm,red\nash,red\n"}) {
    EXPECT_THAT(names_of(table_of(text)), ElementsAre("a", "b")) << text;
    EXPECT_EQ(table_of(text).rows(), 2U) << text;
  }
  const TableFile first("1\t2\n");
  const TableFile second("\t\n3\t4\n");
  const Table joined = read_table(std::vector{first.path(), second.path(), second.path()});
  EXPECT_THAT(joined.file_ends, ElementsAre(1, 3, 5));
  EXPECT_TRUE(joined.columns[0].cells[3].is_missing());
  EXPECT_EQ(joined.columns[0].cells[4].number(), 3);
  RawRows written;
  const std::vector<std::string> wanted = {"1", "2"};
  EXPECT_EQ(read_untrusted_table(ByteInput(",\nerr,err\n1,2\n", "t"), {.expected = wanted}, written)
                .rows(),
            3U);
  EXPECT_THAT(written.fields_of(0), ElementsAre("", ""));
  EXPECT_THAT(written.fields_of(2), ElementsAre("1", "2"));
  for (const char* const text : {"\n1\n2\n", "# 5\n1\n2\n", "# 7,1\n8,2\n9,3\n"}) {
    EXPECT_THAT(lines_for(table_of(text).notes),
                ElementsAre(EndsWith("comment lines, first at line 1")));
  }
}

TEST(ReadTable, FirstRowWithErrorMarkersAndNoExpectedNamesIsData) {
  for (const std::vector<std::string>& names :
       {std::vector<std::string>{"1", "2", "3", "4"}, {"w", "x", "y", "z"}}) {
    const auto rows = [&](const std::string& first) {
      return parse_table(first + "\n1,2,3,4\n4,5,6,7\n", "t", {.expected = names}).rows();
    };
    for (const char* const odd : {"err,err,1,9",
                                  "<0.1,<0.5,3.5,9.5",
                                  "<0.1,<0.5,9,5",
                                  "<0.1,<0.5,>9,9",
                                  "err,NA,,-3.4e38"}) {
      EXPECT_EQ(rows(odd), 3U) << odd;
    }
    for (const char* const header :
         {"a,b,c,d", "a,b,c,0.5", "a,b,c,2019", "a,2018,2019,2020", "0,1,2,label"}) {
      EXPECT_EQ(rows(header), 2U) << header;
    }
  }
  const TableFile first("1,2,3\n");
  const TableFile second("err,err,n.a.\n1,2,3\n4,5,6\n");
  const std::vector<std::string> wanted = {"1", "2", "3"};
  EXPECT_EQ(read_table(std::vector{first.path(), second.path()}, {.expected = wanted}).rows(), 4U);
}

TEST(ReadTable, ParsesCommonNumberFormats) {
  const Table table =
      table_of("\"2,388.5\",1e3,+7,01,-0,1.0\n\"1\",.5,-.25,2,12345678901234567890,3\n");
  EXPECT_THAT(column_strings(table, 0), ElementsAre("2388.5", "1"));
  EXPECT_THAT(column_strings(table, 1), ElementsAre("1000", "0.5"));
  EXPECT_THAT(column_strings(table, 2), ElementsAre("7", "-0.25"));
  EXPECT_THAT(column_strings(table, 3), ElementsAre("1", "2"));
  EXPECT_FALSE(std::signbit(table.columns[4].cells[0].number()));
  EXPECT_THAT(column_strings(table, 5), ElementsAre("1", "3"));
}

TEST(ReadTable, ParsesIntegersOfAnyLengthWithoutDroppingSuffixes) {
  std::vector<std::string> fields;
  std::string text = "x,y\n";
  for (std::size_t digits = 1; digits <= 12; ++digits) {
    for (const char* const after : {"", "9", ".5", ":", "/", "\u00E9"}) {
      text += fields.emplace_back(std::string("990817263545", digits) + after) + ",1\n";
    }
  }
  EXPECT_EQ(column_strings(table_of(text), 0), fields);
}

TEST(ReadTable, RoundsToTheNearestDouble) {
  for (const char* const text : {"0.1",
                                 "-0.3",
                                 "123456.789012345",
                                 "1.7976931348623157e308",
                                 "4.9e-324",
                                 "0.30000000000000004",
                                 "999999999999999",
                                 "8.1e-5"}) {
    EXPECT_EQ(table_of(std::string("x\n") + text + "\n").columns[0].cells[0].number(),
              std::strtod(text, nullptr))
        << text;
  }
}

TEST(PlainNumber, MatchesStrtod) {
  constexpr std::array kEndings = {
      "", "", "e+00", "e-03", "E+11", "e-19", "e5", "e-100", "e,12", "e+01e"};
  std::mt19937_64 random(1);
  for (int n = 0; n < 300'000; ++n) {
    std::string text = std::to_string(random() >> random() % (n % 4 == 0 ? 64 : 12));
    text.insert(random() % text.size(), ".").insert(0, random() % 2, '-');
    text += kEndings[random() % kEndings.size()];
    char* end = nullptr;
    const Cell expected = Cell::of_number(std::strtod(text.c_str(), &end) + 0.0);
    const char decimal = text[text.find('.')] = random() % 2 == 0 ? '.' : ',';
    const PlainNumber number = read_plain_number(
        text.data(), text.data() + text.size(), decimal, [](const NumberLayout&) {});
    ASSERT_TRUE(number.end == end && Cell::of_number(number.value) == expected) << text;
  }
}

TEST(ReadTable, TreatsNonFiniteNumbersAsMissing) {
  EXPECT_THAT(column_strings(table_of("x\ninf\n-Infinity\nnan\n1e999\n1\n"), 0),
              ElementsAre("", "", "", "", "1"));
}

TEST(ReadTable, JoinsFilesByColumnName) {
  const TableFile first("a,b\n1,2\n");
  const TableFile second("b,a\n4,3\n");
  const std::vector<std::string> paths = {first.path(), second.path()};
  const Table table = read_table(paths);
  EXPECT_THAT(column_strings(table, 0), ElementsAre("1", "3"));
  EXPECT_THAT(column_strings(table, 1), ElementsAre("2", "4"));
}

TEST(ReadTable, JoinsHeaderlessFilesByPosition) {
  const TableFile first("1,2\n");
  const TableFile second("3,4\n");
  const TableFile narrow("5\n");
  EXPECT_THAT(column_strings(read_table(std::vector{first.path(), second.path()}), 0),
              ElementsAre("1", "3"));
  EXPECT_THAT(error_of([&] { return read_table(std::vector{first.path(), narrow.path()}); }),
              EndsWith("has 1 column; the preceding files have 2"));
}

TEST(ReadTable, ReportsRowsMergedByStrayQuotes) {
  EXPECT_THAT(
      error_of([] { return table_of("t\ta\nx\t1\n\"Best of\t2\ny\t3\n12\" round\t4\nz\t5\n"); }),
      HasSubstr(": line 3 opens a quote that closes mid-field on line 5; "));
  EXPECT_THAT(error_of([] { return table_of("t,a\nx,1\n\"Best of,2\n\"sound\",3\nz,5\n"); }),
              HasSubstr(": line 3 opens a quote that closes mid-field on line 4; "));
  EXPECT_THAT(
      lines_for(table_of("t,a\r\nx,1\r\n\"Best of,2\r\ny,3\r\npipe 12\",4\r\nz,5\r\n").notes),
      ElementsAre(HasSubstr("3 lines that look like rows were merged by a quote on line 3")));
  const Table texts =
      table_of("t,a\n\"Dear all,\nsay \"\"no\"\"\nthanks\" ,1\n\"one\n\ntwo\",2\n\"12\" round,3\n");
  EXPECT_EQ(texts.rows(), 3U);
  EXPECT_THAT(lines_for(texts.notes), testing::IsEmpty());
  EXPECT_THAT(lines_for(table_of("t,a\n\"Hi Bob,\nthanks\",1\nx,2\ny,3\n").notes),
              testing::IsEmpty());
  EXPECT_THAT(
      lines_for(table_of("t,a\n\"a\nb\",1\n\"c\nd\",1\n\"Best,2\ny,3\n12\",4\nz,5\n").notes),
      ElementsAre(HasSubstr("quote on line 6")));
  EXPECT_THAT(lines_for(table_of("a,t\n1,x\n2,\"\n3,\"\n4,\"\n5,\"\n6,\"\n7,\"\n8,y\n").notes),
              ElementsAre(HasSubstr("6 lines that look like rows")));
  EXPECT_THAT(
      lines_for(table_of("a, t\n1, x\n2, \"\n3, \"\n4, \"\n5, \"\n6, \"\n7, \"\n8, y\n").notes),
      ElementsAre(HasSubstr("6 lines that look like rows")));
  const std::string address = "3,\"12 Main St, Apt 4\nSpringfield, IL\",1\n";
  EXPECT_THAT(lines_for(table_of("a,t,x\n" + address + address + address + address).notes),
              testing::IsEmpty());
}

TEST(ReadTable, QuotesInCommentsDoNotConsumeRows) {
  const std::string head = "id,t,x\n1,a,1\n2,b,2\n3,c,3\n";
  EXPECT_EQ(table_of(head + "# by Smith, \"A long\n# title\" (1999)\n4,d,4\n").rows(), 4U);
  EXPECT_EQ(table_of(head + "# by Smith, \"A long\r\n4,d,4\r\n5,e,5\r\n# title\"\r\n").rows(), 5U);
  EXPECT_EQ(table_of(head + "# sizes, \"inches\n4,d,4\n5,\"e\",5\n").rows(), 5U);
  EXPECT_EQ(table_of(head + "# 4,\"a text\nof a row\",4\n").rows(), 4U);
  EXPECT_THAT(error_of([&] { return table_of(head + "#4,\"Best of,4\n#5,12\" long,5\n"); }),
              HasSubstr(": line 5 opens a quote that closes mid-field on line 6; "));
  EXPECT_EQ(table_of(head + "# sizes, \"inches\n4,d,4\n5,e,5\n6,pipe 12\",6\n").rows(), 6U);
  EXPECT_EQ(table_of(head + "# sizes, \"inches\n4,d,4\n# more\n5,pipe 12\",5\n").rows(), 5U);
  const Table commented_out = table_of("# of 1999\n" + head + "# 4,\"a text\nof, a row\",4\n");
  EXPECT_EQ(commented_out.rows(), 3U);
  EXPECT_THAT(lines_for(commented_out.notes),
              testing::Contains(HasSubstr("line 6 looks like a comment")));
}

TEST(ReadTable, RejectsCommentsWhoseQuotesWouldTakeQuadraticTime) {
  std::string text = "id,t,x\n";
  for (int row = 0; row < 300; ++row) {
    text += "1,a,1\n";
  }
  for (int line = 0; line < 400; ++line) {
    text += "# a\",\"" + std::string(4'000, 'b') + '\n';
  }
  EXPECT_THAT(error_of([&] { return table_of(text + "# a\"\n"); }),
              HasSubstr(" is one of too many comments with an unclosed quote; "));
}

TEST(ReadTable, ErrorsNameTheCause) {
  const auto error_for = [](std::string_view text) {
    return error_of([&] { return table_of(text); });
  };
  EXPECT_THAT(error_for(""), EndsWith(": is empty"));
  EXPECT_THAT(error_for("a,b\n"), EndsWith(": has a header but no data rows"));
  EXPECT_THAT(error_for("1,2\n3\n4,5\n6,7,8\n9\n1\n"),
              EndsWith(": expected 2 columns as in the first row, but 4 rows differ: line 2 has 1, "
                       "line 4 has 3, line 5 has 1; include empty fields and quote fields that "
                       "contain the delimiter; or train with --on-bad-rows skip"));
  EXPECT_THAT(error_for("1,2\n3,\"4\n5,6\n"), EndsWith(": line 2 has an unclosed quote"));
  EXPECT_THAT(error_for("PK\x03\x04rest"),
              EndsWith(": cannot be read: it is not a complete zip archive"));
  EXPECT_THAT(error_for(std::string("\0\1\2\3", 4)), HasSubstr("is a binary file"));
  EXPECT_THAT(error_for(packed("1,2\n3,4\n5,6\n").substr(0, 20)), HasSubstr("truncated"));
  const std::vector<std::string> none = {"/no/such/file"};
  EXPECT_EQ(error_of([&] { return read_table(none); }),
            "/no/such/file: cannot be read: No such file or directory");
}

TEST(ReadTable, ReportsTheLineOfANulByte) {
  for (const std::string end : {"\n", "\r\n", "\r"}) {
    for (const int lines : {2, 400000}) {
      std::string text = "1,\"a\nb\",3" + end;
      for (int line = 2; line < lines; ++line) {
        text += "10000,20000,30000" + end;
      }
      text += std::string("1,2") + '\0' + ",3" + end;
      EXPECT_THAT(error_of([&] { return table_of(text); }),
                  HasSubstr(": line " + std::to_string(lines + 1) + " contains a NUL byte"));
    }
  }
  const std::string header = std::string("\3ab\0\0c\r", 7) + std::string(4000, '1');
  EXPECT_THAT(error_of([&] { return table_of(header); }), HasSubstr("binary file"));
}

TEST(ReadTable, TruncatedCsvGivesATableOrAnInputError) {
  const std::string text =
      "kind,\"size, in m\",note\r\nelm,\"1,250.5\",\"a \"\"b\"\"\"\r\nash,2,c\r\n";
  for (std::size_t size = 0; size < text.size(); ++size) {
    try {
      EXPECT_LE(table_of(text.substr(0, size)).rows(), 2U);
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    }
  }
}

using Rows = std::vector<std::vector<std::string>>;

Rows rows_of(const Table& table) {
  Rows rows(table.rows());
  for (const Column& column : table.columns) {
    for (std::size_t row = 0; row < rows.size(); ++row) {
      rows[row].push_back(column.format_cell(column.cells[row]));
    }
  }
  return rows;
}

/// Generates random rows. The first column is always numeric, so that a header is detectable.
Rows random_rows(std::mt19937& random) {
  const std::vector<std::string> words = {
      "elm", "red oak", "a,b", "c;d", "5\" nail", "two\nlines", "info", "x|y", "#1", "None"};
  Rows rows(24 + random() % 20);
  for (std::size_t n = 0, columns = 2 + random() % 5; n < columns; ++n) {
    const auto kind = n == 0 ? 0 : random() % 4;
    for (auto& row : rows) {
      const int number = static_cast<int>(random() % 20'000) - 10'000;
      const std::vector<std::string> kinds = {number_text(number / 7.0),
                                              number_text(number / 1000.0),
                                              std::to_string(number),
                                              words[random() % words.size()]};
      row.push_back(n > 0 && random() % 9 == 0 ? "" : kinds[kind]);
    }
  }
  return rows;
}

Style random_style(std::mt19937& random) {
  const char delimiter = ",;\t| "[random() % 5];
  return {
      .delimiter = delimiter,
      .decimal = ".,"[random() % 2],
      .end = std::vector{"\n", "\r\n", "\r", "\n\n"}[random() % 4],
      .missing_marker = std::vector{"NA", "?", "NaN", ""}[random() % (delimiter == ' ' ? 3 : 4)],
      .quotes_all = random() % 3 == 0,
      .packed = static_cast<decltype(Style::packed)>(random() % 5)};
}

TEST(ReadTable, GivesTheSameCellsForAnyDialectAndFileSplit) {
  for (unsigned seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    const Rows rows = random_rows(random);
    const bool has_header = random() % 2 == 0;
    std::vector<std::string> names = {"size", "kind", "net weight", "d", "e1", "f"};
    names.resize(rows[0].size());
    std::deque<TableFile> files;
    std::vector<std::string> paths;
    std::vector<std::size_t> ends;
    for (std::size_t n = 0, count = 1 + random() % 3; n < count; ++n) {
      ends.push_back(rows.size() * (n + 1) / count);
      Rows part(rows.data() + rows.size() * n / count, rows.data() + ends.back());
      if (has_header) {
        part.insert(part.begin(), names);
        for (auto& row : part) {
          std::swap(row[0], row[n % 2]);
        }
      }
      paths.push_back(files.emplace_back(written(part, random_style(random))).path());
    }
    Table table;
    EXPECT_NO_THROW(table = read_table(paths)) << "seed " << seed;
    EXPECT_EQ(rows_of(table), rows) << "seed " << seed;
    EXPECT_EQ(table.file_ends, ends) << "seed " << seed;
  }
}

TEST(ReadTable, TruncatedFileOfAnyFormatGivesATableOrAnInputError) {
  const std::string npy = formats::npy_header("<i2", {3, 2}) + "123456789012";
  std::vector<std::string> files = {
      npy, formats::write_zip({{"X.npy", npy}}), std::string("\0\0\x08\2\0\0\0\2\0\0\0\2wxyz", 16)};
  std::mt19937 random(1);
  while (files.size() < 15) {
    Rows rows = random_rows(random);
    rows.resize(3);
    files.push_back(written(rows, random_style(random)));
  }
  for (const std::string& bytes : files) {
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      try {
        EXPECT_GT(table_of(bytes.substr(0, size)).rows(), 0U);
      } catch (const Error& error) {
        EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      }
    }
  }
}

TEST(ReadTable, SkipsTitlesCommentsAndOtherDecoration) {
  for (const char* const text : {"sep=;\na;b;c\n1;2;3\n4;5;6",
                                 "# by \"me, today\n#\na,b,c\n1,2,3\n# x,y,z\n4,5,6\n",
                                 "# a b c\n1 2 3 \n4  5 6\n",
                                 "Sales of 2024\n\na,b,c\n1,2,3\n4,5,6\n",
                                 "Sales,,\n,,\na,b,c\n1,2,3\n4,5,6\n",
                                 "a,b,c,\n1,2,3,\n4,5,6,\n",
                                 "a,b,c\n1,2,3,\n4,5,6,\n",
                                 "a,b,c\n1,2,3\na,b,c\n4,5,6\n",
                                 "a, b, c\r\n1, 2, 3\r\n4, 5, 6\r\n\x1A",
                                 "a,b,c\n$1,200%,3 \u20AC\n$4.00,500 %,\u00A36\n"}) {
    const Table table = parse_table(text, "text");
    EXPECT_THAT(names_of(table), ElementsAre("a", "b", "c")) << text;
    EXPECT_EQ(rows_of(table), (Rows{{"1", "2", "3"}, {"4", "5", "6"}})) << text;
  }
  EXPECT_EQ(table_of("2,3,elm,ash\n.5,1,2,0\n.5,3,4,1\n").rows(), 2U) << "scikit-learn's format";
  EXPECT_THAT(names_of(table_of("\"40\" \"45\"\n\"x\" 1 2\n")), ElementsAre("row", "40", "45"));
  EXPECT_THAT(names_of(table_of("#,a\n1,2\n")), ElementsAre("#", "a"));
  EXPECT_THAT(names_of(table_of("land,1990,2000\nx,1,2\ny,3,4\n")),
              ElementsAre("land", "1990", "2000"));
}

TEST(ReadTable, DetectsTheDecimalSeparatorAfterLeadingMissingValues) {
  std::string text = "a\tb\n";
  for (int n = 0; n < 300; ++n) {
    text += "7\tNA\n";
  }
  EXPECT_EQ(column_strings(table_of(text + "7\t2,5\n7\t1,234\n"), 1).back(), "1.234");
}

TEST(ReadTable, TreatsASingleLineOfValuesAsData) {
  const std::vector<std::string> wanted = {"a", "b"};
  for (const char* const text :
       {"1,abc,3", "1,2,3", "x,y,z", "1,2,", "1, 2, 3", "1,New York,2", "1 2 3"}) {
    EXPECT_THAT(rows_of(parse_table(text, "--row", {.expected = wanted})),
                ElementsAre(testing::SizeIs(3)))
        << text;
  }
}

TEST(ReadTable, DetectionDoesNotMaskMalformedInput) {
  const auto error_for = [](std::string_view text) {
    return error_of([&] { return table_of(text); });
  };
  EXPECT_THAT(error_for("1,2\r3,4,5\r6,7,8\r"),
              HasSubstr("as in most rows, but 1 row differs: line 1 has 2; include"));
  EXPECT_THAT(error_for("2024-01-01 10:00,1\n2024-01-01 11:00,1\n2024-01-01 12:00,1,2\n"),
              HasSubstr("line 3 has 3; include"));
  EXPECT_THAT(error_for("[{\"a\": 1, \"b\": 2}]"), HasSubstr("is JSON"));
  const TableFile first("a,b\n1,2\n");
  const TableFile other("b,c\n4,3\n");
  EXPECT_THAT(error_of([&] { return read_table(std::vector{first.path(), other.path()}); }),
              HasSubstr("has no column 'a'"));
}

}  // namespace
}  // namespace gradmill::table
