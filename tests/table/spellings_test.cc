// Every field comes back as it was written, and gets its meaning from its column.
#include <random>
#include <string>
#include <vector>

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "table/cell_text.h"
#include "table/encode/input_cells.h"
#include "table/profile/schema.h"
#include "table/profile/table_codec.h"
#include "table/table_file.h"

namespace gradmill::table {
namespace {

using Texts = std::vector<std::string>;

std::string random_field(std::mt19937& random, std::size_t style) {
  const Texts odd = {"",
                     "NA",
                     "-0",
                     "-0.0",
                     "5.",
                     ".5",
                     "-.50",
                     "+7",
                     "1e5",
                     "12E345",
                     "1E+05",
                     "$1,200.50",
                     "12%",
                     " 007 ",
                     " x",
                     "x",
                     "8100000000000000007",
                     "9007199254740993",
                     "1503435956.0002471",
                     "0.0001",
                     "1,50",
                     "2.125",
                     "000",
                     "100"};
  const double value = std::normal_distribution(0.0, 30.0)(random);
  switch (style) {
    case 0:
      return fmt::format("{}", value / 1e4);
    case 1:
      return fmt::format("{:.2f}", value);
    case 2:
      return fmt::format("{:.18e}", value);
    case 3:
      return fmt::format("{:04}", random() % 2000);
    case 4:
      return fmt::format("{}", random() % 200);
    case 5:
      return fmt::format("{:.{}E}", value, random() % 7);
    case 6:
      return fmt::format("{:.{}f}", value, random() % 2 == 0 ? 22 : random() % 4);
    default:
      return odd[random() % odd.size()];
  }
}

TEST(Spellings, SurviveHeadersBlankLinesAndSeveralFiles) {
  for (const char decimal : {'.', ','}) {
    std::mt19937 random(1);
    Texts fields;
    std::vector<std::size_t> styles = {4, 4, 0};
    const auto next_file = [&] {
      std::string text;
      for (int row = 0; row < 9000; ++row) {
        text += row % 4000 == 0 ? "a;b;c\n" : row % 700 == 0 ? "\n" : "";
        for (std::size_t& style : styles) {
          style = random() % 20 == 0 ? random() % 9 : style;
          std::string& field = fields.emplace_back(random_field(random, style));
          std::ranges::replace(field, '.', style < 7 ? decimal : '.');
          text += field.starts_with(' ') || random() % 9 == 0 ? '"' + field + "\";" : field + ';';
        }
        text.back() = '\n';
      }
      return text;
    };
    const TableFile first(next_file());
    const TableFile second(next_file());
    const Table table = read_table(Texts{first.path(), second.path()},
                                   {.format = {.decimal = decimal, .na_values = Texts{"100"}}});
    const Table decoded = decode_table(encode_table(table));
    ASSERT_EQ(3 * table.rows(), fields.size());
    for (std::size_t n = 0; n < fields.size(); ++n) {
      ASSERT_EQ(table.columns[n % 3].original_text(n / 3), fields[n]) << n;
      ASSERT_EQ(decoded.columns[n % 3].original_text(n / 3), fields[n]);
    }
  }
}

TEST(Spellings, StoreNoTextForAColumnInOneNotation) {
  std::mt19937 random(2);
  for (std::size_t style = 0; style < 5; ++style) {
    std::string text = "x,y\n";
    for (int row = 0; row < 1000; ++row) {
      text += random_field(random, style) + ",1\n";
    }
    EXPECT_LE(table_of(text).columns[0].spellings.literals().size(), 1U) << style;  // -0.00
  }
}

/// Returns a table whose first column repeats `values`.
Table repeating(const Texts& values) {
  std::string text = "x,z,y\n";
  for (std::size_t n = 0; n < 20 * values.size(); ++n) {
    text +=
        fmt::format("{},{},{}\n", exact_csv_field(values[n % values.size()]), n % 11, n % 7 / 4);
  }
  return table_of(text);
}

/// Returns the type of that column, and its values after schema inference.
std::string typed(const Texts& values, const SchemaOptions& options = {}) {
  Table table = repeating(values);
  const Schema schema = infer_schema(table, options);
  std::string text(kColumnTypeNames[static_cast<std::size_t>(schema.columns[0].type)]);
  for (std::size_t row = 0; row < values.size(); ++row) {
    text += '|' + table.columns[0].format_cell(table.columns[0].cells[row]);
  }
  for (const Diagnostic& warning : schema.warnings) {
    text += warning.column == "x" ? " !" + warning.code : "";
  }
  return text;
}

TEST(ColumnTyping, KeepsCodesApart) {
  EXPECT_EQ(typed({"02134", "K1A", "12E345", "NA", "5%"}), "category|02134|K1A|12E345||5%");
  EXPECT_EQ(typed({"3.1", "3.10", "3.9"}), "category|3.1|3.10|3.9 !numeric_codes");
  EXPECT_EQ(typed({"3.1", "3.10"}, {.types = {{"x", ColumnType::kNumber}}}), "number|3.1|3.1");
  EXPECT_EQ(typed({"07", "7", "8"}, {.group = "x"}), "category|07|7|8");
  EXPECT_EQ(typed({"8100000000000000001", "8100000000000000002"}),
            "category|8100000000000000001|8100000000000000002 !numeric_codes");
  EXPECT_EQ(typed({"1", "1.0", "-0.0", "0.0", "2.50", "03"}), "number|1|1|0|0|2.5|3");
}

TEST(ColumnTyping, RecognisesCodesThatWouldNotMerge) {
  EXPECT_EQ(typed({"8100000000000000001", "7100000000000000002"}),
            "category|8100000000000000001|7100000000000000002");
  EXPECT_EQ(schema_of(repeating({"3.9", "3.10", "3.11"}), {.label = "x"}).classes.size(), 3U);
  EXPECT_EQ(schema_of(repeating({"3.90", "3.10", "3.11"}), {.label = "x"}).task, Task::kRegression);
}

TEST(ColumnTyping, ToleratesTheNotationsOfSeveralWriters) {
  EXPECT_EQ(typed({"7", "7.0", "8"}, {.group = "x"}), "number|7|7|8");
  EXPECT_EQ(schema_of(repeating({"0", "1", "0.0", "1.0"}), {.label = "x"}).classes.size(), 2U);
  EXPECT_EQ(schema_of(repeating({"A1", "99E999"}), {.label = "x"}).classes.size(), 2U);
  EXPECT_EQ(typed({"1.5", "1.50", "2.5", "2.50", "3.5", "3.50"}), "number|1.5|1.5|2.5|2.5|3.5|3.5");
  EXPECT_ANY_THROW(typed({"950 km", "1.000 km", "2.500 km"}));
}

TEST(ColumnTyping, ReadsQuantities) {
  EXPECT_EQ(typed({"12.3%", "5 %", "-1e1%"}), "number|0.123|0.05|-0.1");
  EXPECT_EQ(typed({"1969 CC", "998CC", "1,200 CC", "800 cc"}), "number|1969|998|1200|800");
  EXPECT_EQ(typed({"1,5 kg", "2,125 kg", "3 kg"}), "number|1.5|2.125|3");
  EXPECT_EQ(typed({"USD 5", "USD 6", "USD 7"}), "number|5|6|7");
  EXPECT_EQ(typed({"1 kg", "2 kg", "3 kg", "500 g"}), "category|1 kg|2 kg|3 kg|500 g");
  EXPECT_EQ(typed({"shop 1", "shop 2", "shop 3"}), "category|shop 1|shop 2|shop 3");
  EXPECT_EQ(typed({"$5", "\u20AC6", "$7"}), "number|5|6|7 !mixed_units");
  EXPECT_EQ(typed({"5%", "6", "7%"}), "number|0.05|6|0.07 !mixed_units");
}

TEST(ColumnTyping, RejectsAnAmbiguousFieldOfARecord) {
  const Encoder plain = Encoder::plain(1, 1);
  const auto read = [&](const std::string& field) {
    TextPool texts;
    return read_record_field(field, false, plain.columns()[0], plain.header(), texts).number();
  };
  EXPECT_EQ(read("1.250"), 1.25);
  EXPECT_ANY_THROW(read("1,250"));
}

TEST(ColumnTyping, RefusesAnAmbiguousDateOrder) {
  const auto format_of = [](const Texts& values, const std::string& given = {}) {
    return schema_of(repeating(values), {.date_format = given}).columns[0].date_format;
  };
  EXPECT_ANY_THROW(format_of({"01/02/2020", "01/03/2020"}));
  EXPECT_ANY_THROW(format_of({"02/01/2020", "03/01/2020"}));
  EXPECT_EQ(format_of({"02/01/2020", "13/01/2020"}), "%d/%m/%Y");
  EXPECT_EQ(format_of({"02/01/2020 10:30", "03/01/2020 11:00"}, "%d/%m/%Y"), "%d/%m/%Y %H:%M");
  EXPECT_EQ(format_of({"020120", "130120"}, "%d%m%y"), "%d%m%y");
  EXPECT_ANY_THROW(format_of({"02/01/2020", "03/01/2020"}, "DD/MM/YYYY"));
}

}  // namespace
}  // namespace gradmill::table
