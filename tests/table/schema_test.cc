#include "table/profile/schema.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/diagnostic_texts.h"
#include "model/formats/error_of.h"
#include "table/table_file.h"

namespace gradmill::table {
namespace {

using formats::error_of;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// Builds a table with the CSV header `names` and `rows` rows, where `row(n)` returns row n.
template <class Row>
Table generate_table(const std::string& names, int rows, const Row& row) {
  std::string text = names + "\n";
  for (int n = 0; n < rows; ++n) {
    text += row(n) + "\n";
  }
  return table_of(text);
}

std::string cyclic_decimal(int n) { return std::to_string(n % 5 + 0.25); }

TEST(Schema, InfersColumnTypesFromAllRows) {
  const Table table = generate_table("id,code,name,size,kind,mixed,day,same,label", 40, [](int n) {
    const std::string number = std::to_string(n);
    return std::to_string(100 + n) + ",x" + number + ",Person No " + number + "," +
           cyclic_decimal(n) + "," + (n % 2 == 0 ? "elm" : "ash") + "," +
           (n == 39 ? "none" : std::to_string(n % 7)) + ",2024-01-" + (n % 28 < 9 ? "0" : "") +
           std::to_string(n % 28 + 1) + ",1," + std::to_string(n % 3);
  });
  std::vector<std::string> types;
  for (const ColumnSummary& column : schema_of(table, {}).columns) {
    types.emplace_back(kColumnTypeNames[static_cast<std::size_t>(column.type)]);
  }
  EXPECT_THAT(types,
              ElementsAre("identifier",
                          "identifier",
                          "text",
                          "number",
                          "category",
                          "category",
                          "date",
                          "constant",
                          "number"));
}

TEST(Schema, SelectsTheRequestedLabel) {
  const Table named = table_of("3,y,z\n1,0,7\n2,1,8\n1,0,8\n");
  const auto target = [&](const std::string& label) {
    return schema_of(named, {.label = label, .ignored = {}, .types = {}, .task = {}}).targets;
  };
  EXPECT_THAT(target(""), ElementsAre(1)) << "'y' is a conventional label name";
  EXPECT_THAT(target("first"), ElementsAre(0));
  EXPECT_THAT(target("last"), ElementsAre(2));
  EXPECT_THAT(target("3"), ElementsAre(0)) << "names take precedence over positions";
  EXPECT_THAT(target("2"), ElementsAre(1));
  EXPECT_THAT(target("y,z"), ElementsAre(1, 2));
  EXPECT_THAT(error_of([&] { return target("w"); }), HasSubstr("no column 'w'"));
}

TEST(Schema, DistinguishesRegressionFromClassification) {
  const auto task = [](int rows, const auto& label) {
    return schema_of(
               generate_table(
                   "x,label", rows, [&](int n) { return cyclic_decimal(n) + "," + label(n); }),
               {})
        .task;
  };
  EXPECT_EQ(task(50, [](int n) { return std::to_string(n % 3); }), Task::kClassification);
  EXPECT_EQ(task(50, [](int n) { return std::to_string(n % 3 + 0.5); }), Task::kRegression);
  EXPECT_EQ(task(50, [](int n) { return std::to_string(n % 3) + ".0"; }), Task::kClassification);
  EXPECT_EQ(task(50, [](int n) { return std::to_string(n % 30); }), Task::kRegression);
  EXPECT_EQ(task(1000, [](int n) { return std::to_string(n % 101); }), Task::kRegression);
  EXPECT_EQ(task(50, [](int n) { return "c" + std::to_string(n % 30); }), Task::kClassification);
}

TEST(Schema, HasAClassForEachSpellingOfANumber) {
  const Schema schema = schema_of(table_of("x,label\n.5,1\n.25,01\n.5,1.0\n.125,0\n"),
                                  {.task = Task::kClassification});
  EXPECT_EQ(schema.classes.size(), 4U);
  EXPECT_THAT(lines_for(schema.warnings), Contains(HasSubstr("'1' and '1.0' are separate")));
}

TEST(Schema, WarnsAboutLabelProblemsAndLeakage) {
  const auto warnings = [](int rows, const auto& row) {
    return lines_for(schema_of(generate_table("a,b,label", rows, row), {}).warnings);
  };
  EXPECT_THAT(warnings(30, [](int n) { return cyclic_decimal(n) + ",2,0"; }),
              ElementsAre("all 30 rows have the label '0'; use --label if the label is in "
                          "another column"));
  EXPECT_THAT(warnings(30,
                       [](int n) {
                         return cyclic_decimal(n) + "," + cyclic_decimal(n * 3) + ",c" +
                                std::to_string(n);
                       }),
              ElementsAre(HasSubstr("30 distinct values in 30 rows")));
  EXPECT_THAT(warnings(60,
                       [](int n) {
                         return cyclic_decimal(n) + "," + cyclic_decimal(n / 7) +
                                (n == 9       ? ",odd"
                                 : n % 2 == 0 ? ",x"
                                              : ",y");
                       }),
              ElementsAre(HasSubstr("('odd' has 1)")));
  EXPECT_THAT(warnings(60,
                       [](int n) {
                         return cyclic_decimal(n) + "," + std::to_string(n % 2 + 7) + "," +
                                std::to_string(n % 2);
                       }),
              ElementsAre(HasSubstr("column 'b' alone predicts the label")));
  EXPECT_THAT(warnings(60,
                       [](int n) {
                         return cyclic_decimal(n) + "," + std::to_string(n * 2.5 + 7) + "," +
                                std::to_string(n * 1.5);
                       }),
              ElementsAre(HasSubstr("column 'b' alone predicts the label")));
  EXPECT_THAT(warnings(60,
                       [](int n) {
                         return cyclic_decimal(n) + "," + cyclic_decimal(n / 7) + "," +
                                (n % 4 == 0 ? "" : std::to_string(n % 2));
                       }),
              ElementsAre("skipping 15 of 60 rows with a missing label"));
  EXPECT_THAT(warnings(60,
                       [](int n) {
                         return cyclic_decimal(n) + "," + cyclic_decimal(n / 7) + "," +
                                std::to_string(n % 2);
                       }),
              IsEmpty());
}

TEST(Schema, ReportsIgnoredColumnsAndHowToKeepThem) {
  const Table table = generate_table("id,x,label", 30, [](int n) {
    return std::to_string(n + 1) + "," + cyclic_decimal(n) + "," + std::to_string(n % 2);
  });
  EXPECT_THAT(lines_for(schema_of(table, {}).notes),
              Contains("column 'id' is ignored: it looks like a row number; use --as id=number to "
                       "keep it"));
  SchemaOptions options;
  options.types["id"] = ColumnType::kNumber;
  EXPECT_TRUE(schema_of(table, options).columns[0].is_used);
  options.types.clear();
  options.ignored = {"x"};
  EXPECT_THAT(error_of([&] { return schema_of(table, options); }),
              HasSubstr("no usable feature columns"));
}

TEST(Schema, DetectsShuffledRowNumbersButKeepsYears) {
  const Schema schema =
      schema_of(generate_table("n,UserId,year,sample,label",
                               60,
                               [](int n) {
                                 const int row = n * 7 % 60;
                                 return std::to_string(row) + "," + std::to_string(row * 99) + "," +
                                        std::to_string(1950 + row) + "," +
                                        std::to_string(row * 3 / 2) + "," + std::to_string(n % 2);
                               }),
                {});
  EXPECT_EQ(schema.columns[0].type, ColumnType::kIdentifier);
  EXPECT_EQ(schema.columns[1].type, ColumnType::kIdentifier);
  EXPECT_EQ(schema.columns[2].type, ColumnType::kNumber);
  EXPECT_THAT(lines_for(schema.warnings),
              ElementsAre(HasSubstr("'sample' looks like an identifier")));
}

TEST(Schema, OneInvalidValueDoesNotChangeAColumnType) {
  const auto row = [](int n) {
    const auto or_word = [&](const std::string& cell) { return n == 17 ? "tbd," : cell + ","; };
    return or_word(std::to_string(n % 21 * 10)) +
           or_word(std::to_string(2001 + n % 18) + "-01-01") +
           (n % 23 == 0 ? "X" : std::to_string(n % 23)) + "," + std::to_string(n % 2);
  };
  const Schema schema = schema_of(generate_table("dose,year,chromosome,label", 400, row), {});
  EXPECT_EQ(schema.columns[0].type, ColumnType::kNumber);
  EXPECT_EQ(schema.columns[1].type, ColumnType::kDate);
  EXPECT_EQ(schema.columns[2].type, ColumnType::kCategory);
  const auto opened = [](int n) {
    return (n % 5 < 2 ? "never" : std::to_string(2001 + n % 12) + "-01-01") + "," +
           cyclic_decimal(n);
  };
  EXPECT_EQ(schema_of(generate_table("opened,size", 400, opened), {}).columns[0].type,
            ColumnType::kCategory);
  const auto priced = [](int n) {
    return cyclic_decimal(n) + "," + (n == 17 ? "tbd" : std::to_string(n % 78));
  };
  EXPECT_EQ(schema_of(generate_table("size,price", 100, priced), {}).task, Task::kRegression);
}

TEST(Schema, WarnsAboutNonNumericValuesAndThresholdLeakage) {
  const Schema schema =
      schema_of(generate_table("test score,label",
                               60,
                               [](int n) {
                                 return (n == 9 ? "ill" : std::to_string(n * 1.5)) +
                                        (n < 30 ? ",failed" : ",passed");
                               }),
                {});
  EXPECT_EQ(schema.columns[0].type, ColumnType::kNumber);
  EXPECT_EQ(schema.columns[0].missing, 1U);
  EXPECT_THAT(lines_for(schema.warnings),
              ElementsAre(HasSubstr("as 'ill'"), HasSubstr("--ignore 'test score'")));
}

TEST(Schema, UsesTextOnlyIfSomethingCanEncodeIt) {
  const Table table = generate_table("note,x,label", 30, [](int n) {
    return "note number " + std::to_string(n) + "," + cyclic_decimal(n) + "," +
           std::to_string(n % 2);
  });
  SchemaOptions options;
  EXPECT_FALSE(schema_of(table, options).is_input(0));
  options.uses_text = true;
  EXPECT_TRUE(schema_of(table, options).is_feature(0));
  options.has_backbone = true;
  EXPECT_TRUE(schema_of(table, options).is_input(0));
  EXPECT_FALSE(schema_of(table, options).is_feature(0));
}

}  // namespace
}  // namespace gradmill::table
