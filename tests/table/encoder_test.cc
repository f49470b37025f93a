#include "table/encode/encoder.h"

#include <cmath>
#include <ctime>
#include <numeric>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/diagnostic_texts.h"
#include "base/number_text.h"
#include "model/formats/error_of.h"
#include "table/table_file.h"

namespace gradmill::table {
namespace {

using testing::ElementsAre;
using testing::FloatNear;

std::vector<std::uint32_t> all_rows(const Table& table) {
  std::vector<std::uint32_t> rows(table.rows());
  std::iota(rows.begin(), rows.end(), 0U);
  return rows;
}

Encoder fitted(const Table& table, const EncoderOptions& options = {}) {
  return Encoder::fitted(table, schema_of(table, {}), all_rows(table), options);
}

TEST(Encoder, StandardizesInDoublePrecision) {
  const Table table = table_of("t,y\n1700000100,0\n1700000101,1\n1700000102,0\n1700000103,1\n");
  const std::vector<float> features = fitted(table).encode(table, all_rows(table));
  const auto smooth_clip = [](double z) {
    return static_cast<float>(z / std::sqrt(1 + z * z / 9));
  };
  const double unit = 1 / std::sqrt(1.25);
  EXPECT_THAT(features,
              ElementsAre(smooth_clip(-1.5 * unit),
                          smooth_clip(-0.5 * unit),
                          smooth_clip(0.5 * unit),
                          smooth_clip(1.5 * unit)));
}

TEST(Encoder, AddsAMissingIndicatorAndOneHotCategories) {
  const Table table = table_of(
      "n,kind,y\n1,elm,0\n,ash,1\n3,fir,0\n1,elm,1\n3,ash,0\n1,fir,1\n3,elm,0\n1,ash,1\n3,fir,0\n"
      "2,oak,1\n");
  const Encoder encoder = fitted(table);
  EXPECT_EQ(encoder.features(), 2 + 4);
  const Table row = table_of("kind,n\nbeech,\nelm,2\n");
  const std::vector<float> features = encoder.encode(row, all_rows(row));
  EXPECT_THAT(std::vector<float>(features.begin(), features.begin() + 6),
              ElementsAre(testing::_, 1, 0, 0, 0, 1))
      << "the missing indicator is set, and an unseen category is encoded as other";
  EXPECT_THAT(std::vector<float>(features.begin() + 6, features.end()),
              ElementsAre(testing::_, 0, 0, 1, 0, 0));
}

TEST(Encoder, UsesQuantileBinsForPiecewiseLinearEncoding) {
  std::string text = "n,y\n";
  for (int n = 0; n <= 160; ++n) {
    text += std::to_string(n) + "." + std::to_string(n % 2) + "," + std::to_string(n % 2) + "\n";
  }
  const Table table = table_of(text);
  const Encoder encoder = fitted(table, {.bins = 4});
  EXPECT_EQ(encoder.features(), 5);
  const Table row = table_of("n\n60\n");
  const std::vector<float> features = encoder.encode(row, all_rows(row));
  EXPECT_THAT(std::vector<float>(features.begin() + 1, features.end()),
              ElementsAre(0.5F, FloatNear(0, 0.01F), -0.5F, -0.5F));
}

TEST(Encoder, RoundTripsThroughJson) {
  const Table table = table_of(
      "n,day,kind,y\n1,2024-01-02,elm,0\n,2024-01-03,ash,1\n3.25,2024-02-01,"
      "elm,0\n0.1,2024-01-02,ash,1\n");
  const Encoder encoder = fitted(table, {.bins = 4, .min_category_rows = 1});
  EXPECT_EQ(Encoder::from_text(encoder.text()), encoder);
  for (const char* const name : {"day", "y", "no column"}) {
    std::vector<EncodedColumn> columns = encoder.columns();
    columns.front().name = name;
    EXPECT_THROW(static_cast<void>(Encoder::from_text(Encoder(encoder.header(), columns).text())),
                 Error)
        << name;
  }
  for (const char* const wrong :
       {"", "[1]", "[{\"name\":\"n\",\"type\":\"number\"}]", "{\"a\":1}"}) {
    EXPECT_EQ(formats::error_of([&] { return Encoder::from_text(wrong); }),
              "the model's encoder is corrupt");
  }
}

const EncoderOptions kCompactOptions = {
    .bins = 16, .max_categories = SIZE_MAX, .min_category_rows = 1, .is_compact = true};

TEST(Encoder, CompactRowsIdentifyEveryCategoryAndCode) {
  std::string text = "zip,shop,y\n";
  for (int n = 0; n < 900; ++n) {
    text += (n == 7 ? "" : std::to_string(10'000 + n % 40 * 37)) + ",s" + std::to_string(n % 150) +
            (n % 7 < 3 ? ",a\n" : ",b\n");
  }
  const Table table = table_of(text);
  const Encoder encoder = fitted(table, kCompactOptions);
  EXPECT_EQ(Encoder::from_text(encoder.text()), encoder);
  EXPECT_EQ(encoder.input_layout().embedding_rows(), 150U);
  const Table again = encoder.decode(encoder.encode(table, all_rows(table)));
  EXPECT_EQ(column_strings(again, 0), column_strings(table, 0));
  EXPECT_EQ(column_strings(again, 1), column_strings(table, 1));
  const Table rows = table_of("zip,shop\n10037,s0\n1e30,new\n");
  EXPECT_THAT(encoder.encode(rows, all_rows(rows)),
              ElementsAre(testing::Lt(0), 2, 0, 1, 1e6F, 0, 0, 0));
}

TEST(Encoder, CompactRowsKeepTheBinsOfTinyValues) {
  std::string text = "p,y\n";
  for (int n = 0; n < 200; ++n) {
    text += number_text(std::pow(10.0, -n / 10.0)) + (n % 2 == 0 ? ",a\n" : ",b\n");
  }
  EXPECT_EQ(fitted(table_of(text), kCompactOptions).input_layout().fields[0].edges.size(), 17U);
}

TEST(NgramInput, KeepsRepeatedTermsAndIgnoresCaseAndPunctuation) {
  const Table table = table_of("text,y\nÖl up,1\nöl down,2\nzebra,3\n");
  const NgramInput input = NgramInput::fitted(table.columns[0], all_rows(table), 100);
  EXPECT_EQ(input.terms, HashedTerms::of({"# öl", "# öl ", "#öl ", "öl"}));
  std::vector<float> pairs(std::size_t{2} * input.slots, -1);
  input.encode("(ÖL!) \xFF öl", pairs);
  std::vector<float> expected = {1, 0.5F, 2, 0.5F, 3, 0.5F, 4, 0.5F};
  expected.resize(pairs.size());
  EXPECT_EQ(pairs, expected);
  input.encode("zebra", pairs);
  EXPECT_THAT(pairs, testing::Each(0));
}

TEST(NgramInput, KeepsTheRarestTermsOfALongText) {
  const NgramInput input = {
      .terms = HashedTerms::of({"a", "b", "c"}), .idf = {3, 1, 4}, .slots = 2};
  std::vector<float> pairs(4);
  input.encode("c b a", pairs);
  EXPECT_THAT(pairs, ElementsAre(1, 0.6F, 3, 0.8F));
}

TEST(NgramInput, KeepsWordsBeforeRarerTerms) {
  const NgramInput input = {.terms = HashedTerms::of({"#bcd", "abcd"}), .idf = {9, 1}, .slots = 1};
  std::vector<float> pairs(2);
  input.encode("abcd", pairs);
  EXPECT_THAT(pairs, ElementsAre(2, 1));
}

TEST(NgramInput, FindsEmojiUnspacedWordsAndLateWords) {
  for (const auto& [term, text] :
       std::vector<std::pair<std::string, std::string>>{{"東京", "明日東京へ"},
                                                        {"ok", "\u2764\uFE0Fok"},
                                                        {"👍", "yes👍🏽"},
                                                        {"end", std::string(9000, ' ') + "end"}}) {
    std::vector<float> pairs(2);
    NgramInput{.terms = HashedTerms::of({term}), .idf = {1}}.encode(text, pairs);
    EXPECT_NE(pairs[0], 0) << term;
  }
}

TEST(Encoder, SentinelDoesNotDominateTheScaleOfASparseColumn) {
  for (const std::string code : {"999999999", "-3.4028235e38"}) {
    std::string text = "refund,y\n0,a\n500,b\n" + code + ",b\n";
    for (int n = 1; n < 1000; ++n) {
      text += n % 25 == 0 ? std::to_string(n) + ",b\n" : "0,a\n";
    }
    const Table table = table_of(text);
    const std::vector<float> features = fitted(table).encode(table, all_rows(table));
    EXPECT_GT(features[1] - features[0], 1) << code;
  }
}

TEST(Encoder, TreatsRareInvalidDatesAsMissing) {
  for (const std::string odd : {"0000-00-00", "unknown", "01/03/2024 25:00", "45123"}) {
    std::string text = "day,y\n" + odd + ",a\n13/01/2024,a\n";
    for (int n = 0; n < 144; ++n) {  // Only 13/01/2024 shows that the day comes first.
      text += std::to_string(1 + n % 12) + '/' + std::to_string(1 + n / 12) + "/2024,b\n";
    }
    Table table = table_of(text);
    const Schema schema = schema_of(table, {});
    ASSERT_EQ(schema.columns[0].type, ColumnType::kDate) << odd;
    EXPECT_EQ(schema.columns[0].maximum, "12/12/2024");
    EXPECT_THAT(lines_for(schema.warnings),
                testing::Contains(testing::HasSubstr("dates in 1 of its rows, such as '" + odd)));
    normalize_dates(table, schema);
    const Encoder encoder =
        Encoder::from_text(Encoder::fitted(table, schema, all_rows(table), {}).text());
    const std::vector<float> features = encoder.encode(table, all_rows(table));
    EXPECT_EQ(features[1], 1) << "the missing-value indicator";
    EXPECT_EQ(features[encoder.features() + 1], 0);
    const Table others = table_of("day,y\nopen,a\n01/13/2024,a\n2024-01-13,a\n");
    EXPECT_EQ(encoder.encode(others, std::vector{2U}), encoder.encode(table, std::vector{1U}));
    EXPECT_EQ(encoder.encode(others, std::vector{0U})[1], 1);
    EXPECT_THAT(formats::error_of([&] { return encoder.encode(others, std::vector{1U}); }),
                testing::HasSubstr("expects dates in the format"));
  }
}

TEST(Encoder, TreatsDatesMixedWithFrequentStringsAsCategorical) {
  std::string text = "day,y\n";
  for (int n = 0; n < 150; ++n) {
    text += "open,a\ncancelled,b\n" + std::to_string(1950 + n % 50) + "-01-13,c\n";
  }
  EXPECT_EQ(schema_of(table_of(text), {}).columns[0].type, ColumnType::kCategory);
}

TEST(Encoder, NamesColumnsInLinearTimeWithManyTargets) {
  const Encoder encoder = Encoder::plain(2, 200'000);
  Table table;
  table.columns.resize(3);
  const std::clock_t start = std::clock();
  EXPECT_THROW(encoder.name_columns(table), Error);
  EXPECT_LT(std::clock() - start, 10 * CLOCKS_PER_SEC);
}

TEST(Encoder, ParsesManyInputsInLinearTime) {
  std::string text = R"({"inputs": [{})";
  for (int n = 0; n < 100'000; ++n) {
    text += ",{}";
  }
  const std::clock_t start = std::clock();
  EXPECT_THROW(static_cast<void>(Encoder::from_text(text + "]}")), Error);
  EXPECT_LT(std::clock() - start, 10 * CLOCKS_PER_SEC);
}

TEST(Encoder, RejectsDeeplyNestedJson) {
  const std::string deep = std::string(200'000, '[') + std::string(200'000, ']');
  const std::string header = R"({"columns": ["a"], "targets": [], "named": true, "inputs": )";
  for (const std::string& text : {R"({"columns": )" + deep + R"(, "b": 1, "c": 2, "d": 3})",
                                  header + deep + '}',
                                  header + R"([], "more": )" + deep + '}',
                                  header + R"([{"name": "a", "type": )" + deep + "}]}"}) {
    EXPECT_EQ(formats::error_of([&] { return Encoder::from_text(text); }),
              "the model's encoder is corrupt");
  }
}

}  // namespace
}  // namespace gradmill::table
