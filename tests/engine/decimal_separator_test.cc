#include "engine/decimal_separator.h"

#include <unistd.h>

#include <array>
#include <string>
#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/descriptor.h"
#include "engine/test_tables.h"
#include "table/cell_text.h"
#include "table/read_table.h"

namespace gradmill::engine {
namespace {

/// Parses `count` copies of `rows`, then `odd`, for a model whose first column is `input`.
table::Table read_for(const table::NumericInput& input,
                      const std::string& rows,
                      int count,
                      const std::string& odd) {
  std::string text;
  for (int n = 0; n < count; ++n) {
    text += rows;
  }
  text += odd;
  const table::Encoder encoder({{"a", "b", "label"}, {"label"}, true},
                               {{"a", input}, {"b", table::NumericInput{}}});
  return read_like_training_data(encoder, [&](table::DecimalSeparator sign) {
    return table::read_untrusted_table({text, "rows"}, {}, sign);
  });
}

TEST(DecimalSeparator, TrainingDataOutweighsOneInconsistentRow) {
  for (const auto& [row, odd] : {std::tuple("7.492;3\n", "1.234.567;3\n"),
                                 std::tuple("7.492\t3\n", "7.492\t3,5\n"),
                                 std::tuple("7,492;3\n", "7,492;3.5\n"),
                                 std::tuple("7,492\t3\n", "0,123\t3\n")}) {
    for (const double usual : {7.492, 7492.0}) {
      table::NumericInput input;
      input.median = 2 * usual;
      input.deviation = usual;
      for (const int count : {2, 30, 100}) {
        EXPECT_EQ(read_for(input, row, count, odd).columns.at(0).cells[0].number(), usual)
            << odd << count;
      }
      EXPECT_THAT(read_for(input, row, 100, odd).notes,
                  testing::ElementsAre(testing::HasSubstr("typo")));
    }
  }
}

TEST(DecimalSeparator, UsesTheNonzeroValuesOfASparseColumn) {
  for (const double usual : {7.492, 7492.0}) {
    table::NumericInput input;
    input.mean = usual / 3;
    input.deviation = usual / 2;
    const table::Table table = read_for(input, "7.492;3\n0;3\n0;3\n", 100, "0;2,5\n");
    EXPECT_EQ(table.columns.at(0).cells[0].number(), usual);
  }
}

TEST(DecimalSeparator, KeepsThousandsInTheTailOfAColumn) {
  table::NumericInput input;
  input.median = 5;
  input.deviation = 8;
  input.edges = {1, 4, 6, 900};
  const table::Table table = read_for(input, "7.492;3\n4;3\n6;3\n", 100, "5;2,5\n");
  EXPECT_EQ(table.columns.at(0).cells[0].number(), 7492);
  EXPECT_EQ(read_for(input, "2.500;3\n", 3, "2.500;2,5\n").columns.at(0).cells[0].number(), 2500);
}

TEST(DecimalSeparator, AcceptsValuesInTheTrainingRange) {
  table::NumericInput input;
  input.median = 100;
  input.edges = {0.5, 20, 400, 5000};
  EXPECT_EQ(read_for(input, "1.250;3\n2.125;3\n", 1, "0.5;3\n").columns.at(0).cells[0].number(),
            1.25);
}

TEST(DecimalSeparator, OneTypoDoesNotRescaleAWideRangingColumn) {
  table::NumericInput input;
  input.median = 700;
  input.edges = {5, 17, 60, 200, 700, 2400, 8000, 28'000, 99'000};
  for (const int count : {10, 500}) {
    EXPECT_EQ(
        read_for(input, "46,783\t3\n12\t3\n", count, "1,23\t3\n").columns.at(0).cells[0].number(),
        46'783)
        << count;
  }
  input.edges.front() = 4.5;
  EXPECT_EQ(read_for(input, "46,783\t3\n12\t3\n", 500, "1,23\t3\n").columns.at(0).cells[0].number(),
            46'783);
}

TEST(DecimalSeparator, AmbiguousRowsFollowTheTrainingData) {
  for (const std::string row : {"7.492;3\n", "7,492;3\n", "7.492\t3\n", "\"7,492\",3\n"}) {
    for (const double usual : {7.492, 7492.0}) {
      table::NumericInput input;
      input.median = usual;
      EXPECT_EQ(read_for(input, row, 2, "").columns.at(0).cells[0].number(), usual) << row;
    }
  }
}

TEST(DecimalSeparator, KeepsAFewFractionsAmongIntegers) {
  table::NumericInput input;
  input.edges = {1, 60, 120, 190, 250, 310, 380, 440, 500};
  const std::string rows = "1.125;3\n7;3\n70;3\n170;3\n270;3\n370;3\n";
  EXPECT_EQ(read_for(input, rows, 10, "2.5;3\n").columns.at(0).cells[0].number(), 1.125);
  EXPECT_EQ(read_for(input, "1.125;3\n", 1, "").columns.at(0).cells[0].number(), 1.125);
}

TEST(DecimalSeparator, NeverMovesAValueOutOfTheTrainingRange) {
  table::NumericInput input;
  input.edges = {0, 150, 400, 900};
  EXPECT_EQ(read_for(input, "1.250;3\n", 1, "").columns.at(0).cells[0].number(), 1.25);
}

TEST(DecimalSeparator, IsChosenPerFileAfterMatchingColumns) {
  const table::TableFile training("price\tweight\tlabel\n5000\t1.5\tx\n9000\t9.5\ty\n");
  const table::TableFile points("weight\tprice\tlabel\n2\t7.492\tx\n");
  const table::TableFile commas("weight\tprice\tlabel\n2\t7,492\tx\n");
  const table::TableFile without_names("7.492\t5000\tx\n");
  DataFiles files;
  files.training = {training.path()};
  files.validation = {points.path(), commas.path(), without_names.path()};
  const DataSet data = read_data_set(files);
  EXPECT_EQ(data.validation->columns.at(1).cells[0].number(), 7492);
  EXPECT_EQ(data.validation->columns.at(1).cells[1].number(), 7492);
  EXPECT_EQ(data.validation->columns.at(0).cells[2].number(), 7.492);
}

TEST(DecimalSeparator, IgnoresASentinelInTheTrainingData) {
  table::NumericInput input;
  input.edges = {5.01, 5.5, 6.02, 6.5, 7.01, 7.5, 8.03, 8.5, 9999};
  EXPECT_EQ(read_for(input, "7.492\t3\n", 500, "1.234.567\t3\n").columns.at(0).cells[0].number(),
            7.492);
}

TEST(DecimalSeparator, OneTextValueDoesNotTriggerReparsing) {
  std::string text = "unknown;3\n";
  for (int n = 0; n < 100; ++n) {
    text.insert(0, "750.777;3\n");
  }
  const table::Encoder encoder({{"a", "b", "label"}, {"label"}, true},
                               {{"a", table::NumericInput{}}, {"b", table::NumericInput{}}});
  int readings = 0;
  static_cast<void>(read_like_training_data(encoder, [&](table::DecimalSeparator sign) {
    ++readings;
    return table::read_untrusted_table({text, "rows"}, {}, sign);
  }));
  EXPECT_EQ(readings, 1);
}

TEST(DecimalSeparator, ParsesThreeDecimalPlacesExactly) {
  for (int digits = 1000; digits < 1'000'000; digits += 7) {
    std::string text = std::to_string(digits);
    text.insert(text.size() - 3, ".");
    ASSERT_EQ(table::parse_formatted_number("-" + text, '.'), -std::stod(text));
    ASSERT_EQ(table::parse_formatted_number(text, ','), digits);
  }
}

TEST(DecimalSeparator, AveragesOfCountsStayFractions) {
  table::NumericInput input;
  input.median = 7;
  input.edges = {0, 1, 2, 4, 7, 20, 300, 2000, 9000};
  EXPECT_EQ(read_for(input, "9.492\t3\n3.125\t3\n", 100, "").columns.at(0).cells[0].number(),
            9.492);
  input.median = 0;
  EXPECT_EQ(
      read_for(input, "9.492\t3\n3.125\t3\n0.5\t3\n", 100, "").columns.at(0).cells[0].number(),
      9.492);
}

TEST(DecimalSeparator, DoesNotSplitASingleColumnAtDecimalCommas) {
  const table::Table one = table::parse_table("x\n5,25\n6\n8,5\n", "rows");
  ASSERT_EQ(one.columns.size(), 1U);
  EXPECT_EQ(one.columns[0].cells[0].number(), 5.25);
  for (const char* text : {"x\n5,250\n7,125\n",
                           "\"x\"\n5,25\n7,5\n",
                           "x\n5,25\n7,5\n<0,5\n8,75\n",
                           "\"x, kg\"\n5,25\n7,5\n"}) {
    EXPECT_EQ(table::parse_table(text, "one").columns.size(), 1U) << text;
  }
  EXPECT_EQ(table::parse_table("\"x\"\n\"3\",25\n\"7\",6\n", "of R").columns.size(), 2U);
  const table::Table quoted = table::parse_table("x\n\"1,250\"\n\"12,000\"\n", "of Excel");
  EXPECT_EQ(quoted.columns.at(0).cells[0].number(), 1250);
  EXPECT_EQ(table::parse_table("x\n1,25\n2,6\n3,5\n", "of R").columns.size(), 2U);
  for (const std::string above : {"Doses\nx,y\n", "# doses\n", "\n", "Doses\n\nx,y\n"}) {
    EXPECT_EQ(table::parse_table(above + "5,1\n7,0\n8,1\n4,0\n", "two").columns.size(), 2U)
        << above;
  }
}

TEST(DecimalSeparator, ASingleAmbiguousColumnFollowsTheTrainingData) {
  for (const double usual : {16.407, 16407.0}) {
    table::NumericInput input;
    input.median = usual;
    const table::Encoder encoder({{"a", "label"}, {"label"}, true}, {{"a", input}});
    const table::Table rows = read_like_training_data(encoder, [](table::DecimalSeparator sign) {
      return table::read_untrusted_table({"a\n16.407\n21.500\n9.120\n", "rows"}, {}, sign);
    });
    EXPECT_EQ(rows.columns.at(0).cells[0].number(), usual);
  }
}

TEST(DecimalSeparator, PrefersTheSeparatorThatFixesMoreCells) {
  table::NumericInput input;
  input.median = 6000;
  EXPECT_EQ(read_for(input, "6.098;3\n", 200, "1,234;3\n").columns.at(0).cells[0].number(), 6098);
}

TEST(DecimalSeparator, FixingOneFileDoesNotBreakAnother) {
  const table::TableFile training("a;label\n1.5;x\n9.5;y\n");
  const table::TableFile sound("a;label\n7.492;x\n0.5;y\n");
  const table::TableFile odd("a;label\n7.492;x\n7.492;x\n7.492;x\n7.492;x\n1.234.567;y\n");
  DataFiles files;
  files.training = {training.path()};
  files.validation = {sound.path(), odd.path()};
  const DataSet data = read_data_set(files);
  EXPECT_EQ(data.validation->columns.at(0).cells[0].number(), 7.492);
  EXPECT_EQ(data.validation->columns.at(0).cells[2].number(), 7.492);
}

TEST(DecimalSeparator, IsResolvedForAPipe) {
  const table::TableFile training("a;label\n1.5;x\n9.5;y\n");
  const std::string odd = "a;label\n7.492;x\n7.492;x\n7.492;x\n7.492;x\n1.234.567;y\n";
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  const Descriptor out(ends[0]);
  ASSERT_EQ(::write(Descriptor(ends[1]).get(), odd.data(), odd.size()), std::ssize(odd));
  DataFiles files;
  files.training = {training.path()};
  files.validation = {"/dev/fd/" + std::to_string(out.get())};
  EXPECT_EQ(read_data_set(files).validation->columns.at(0).cells[0].number(), 7.492);
}

TEST(DecimalSeparator, TreatsOnePointAmongQuotedCommasAsATypo) {
  table::NumericInput input;
  input.median = 5;
  for (const int count : {5, 1000}) {
    EXPECT_EQ(read_for(input, "\"5,99\",3\n\"6,25\",4\n", count, "2.5,3\n")
                  .columns.at(0)
                  .cells[0]
                  .number(),
              5.99);
  }
}

TEST(DecimalSeparator, ValidationFollowsTrainingDespiteAWideInconsistentRow) {
  std::string rows = "a;b;c;d;e;label\n";
  for (int n = 0; n < 8; ++n) {
    rows += "7.492;1.250;3.125;4.500;9.001;hi\n";
  }
  const table::TableFile training(rows + "0.5;1;1;1;1;lo\n");
  const table::TableFile validation(rows + "2,5;3,5;4,5;1,5;6,5;lo\n");
  DataFiles files;
  files.training = {training.path()};
  files.validation = {validation.path()};
  EXPECT_EQ(read_data_set(files).validation->columns.at(0).cells[0].number(), 7.492);
}

}  // namespace
}  // namespace gradmill::engine
