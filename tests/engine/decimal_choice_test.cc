#include "engine/decimal_choice.h"

#include <string>
#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "table/read_table.h"

namespace gradmill::engine {
namespace {

TEST(DecimalChoice, TheNumbersOfTrainingOutweighOneOddRow) {
  for (const auto& [row, odd] : {std::tuple("7.492;3\n", "1.234.567;3\n"),
                                 std::tuple("7.492\t3\n", "7.492\t3,5\n"),
                                 std::tuple("7,492;3\n", "7,492;3.5\n"),
                                 std::tuple("7,492\t3\n", "0,123\t3\n")}) {
    std::string text;
    for (int n = 0; n < 100; ++n) {
      text += row;
    }
    text += odd;
    for (const double usual : {7.492, 7492.0}) {
      table::NumberInput input;
      input.middle = 2 * usual;
      input.deviation = usual;
      const table::Encoder encoder({{"a", "b", "label"}, {"label"}, true},
                                   {{"a", input}, {"b", table::NumberInput{}}});
      const table::Table table = read_as_in_training(encoder, [&](table::FewNumbers few) {
        return table::read_received_table({text, "rows"}, {}, few);
      });
      EXPECT_EQ(table.columns.at(0).cells[0].number(), usual) << odd;
      EXPECT_THAT(table.notes, testing::ElementsAre(testing::HasSubstr("slip"))) << odd;
    }
  }
}

}  // namespace
}  // namespace gradmill::engine
