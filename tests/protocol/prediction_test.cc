#include "protocol/prediction.h"

#include <cstdint>
#include <cstring>
#include <limits>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/error.h"

namespace gradmill {
namespace {

constexpr std::uint32_t kNone = 0x7FC00000;

template <class Element>
std::string bytes_of(const std::vector<Element>& elements) {
  std::string bytes(elements.size() * sizeof(Element), '\0');
  std::memcpy(bytes.data(), elements.data(), bytes.size());
  return bytes;
}

/// Of classes 1, 2 and so on with probabilities of these bits.
Predictions predictions_of(const std::vector<std::uint32_t>& probabilities) {
  std::vector<std::uint16_t> classes(probabilities.size());
  for (std::size_t row = 0; row < classes.size(); ++row) {
    classes[row] = static_cast<std::uint16_t>(row + 1);
  }
  return {.classes = bytes_of(classes), .values = bytes_of(probabilities)};
}

ServedModel model_of(std::size_t classes) {
  ServedModel model;
  model.labels.resize(classes);
  return model;
}

constexpr std::uint32_t kHalf = 0x3F000000;
constexpr std::uint32_t kOne = 0x3F800000;

TEST(Predictions, MarkRowsWithoutAPrediction) {
  // The sign of a NaN depends on the processor that made it.
  const Predictions some = predictions_of({kHalf, kNone, kNone | 0x80000000, kOne});
  EXPECT_NO_THROW(check_predictions(some.view({}), 4, model_of(5)));
  EXPECT_EQ(some.view({}).at(0)->index, 1);
  EXPECT_EQ(some.view({}).at(0)->probability, 0.5F);
  EXPECT_FALSE(some.view({}).at(1));
  EXPECT_FALSE(some.view({}).at(2));
  EXPECT_EQ(some.view({}).at(3)->index, 4);
  EXPECT_EQ(some.view({}).at(3)->probability, 1.0F);
}

TEST(Predictions, AreRefusedWithWhatIsNoProbability) {
  const std::vector<std::uint32_t> invalid_cases = {0x7F800000,  // infinity
                                                    0xFF800000,  // minus infinity
                                                    0xFFFFFFFF,  // a NaN that no arithmetic makes
                                                    0x7F800001,  // one that signals
                                                    kOne + 1,    // above 1
                                                    kHalf | 0x80000000};
  for (const std::uint32_t wrong : invalid_cases) {
    EXPECT_THROW(check_predictions(predictions_of({kHalf, wrong, kHalf}).view({}), 3, model_of(5)),
                 Error)
        << std::hex << wrong;
  }
  const Predictions sound = predictions_of({kHalf, kOne});
  EXPECT_THROW(check_predictions(sound.view({}), 2, model_of(2)), Error) << "there is no class 2";
  EXPECT_THROW(check_predictions(sound.view({}), 3, model_of(5)), Error);
}

TEST(Predictions, ComeOutOfOneStringAsTheyWentIn) {
  const Predictions three = predictions_of({kHalf, kNone, kOne});
  const std::string bytes = packed(three);
  EXPECT_EQ(bytes.size(), 3 * PredictionLayout{}.row_bytes());
  EXPECT_EQ(unpacked(bytes, {}).classes, three.classes);
  EXPECT_EQ(unpacked(bytes, {}).values, three.values);
  const Predictions last = copy_of(unpacked(bytes, {}).part(1, 2));
  EXPECT_FALSE(last.view({}).at(0));
  EXPECT_EQ(last.view({}).at(1)->index, 3);
}

TEST(Predictions, CanBeRegressionValues) {
  ServedModel model;
  model.layout = {.target_count = 2};
  const double nan = std::numeric_limits<double>::quiet_NaN();
  const Predictions three = {.classes = {},
                             .values = bytes_of<double>({1.5, -2e9, nan, nan, 0, 7})};
  EXPECT_NO_THROW(check_predictions(three.view(model.layout), 3, model));
  EXPECT_THROW(check_predictions(three.view(model.layout), 2, model), Error);
  EXPECT_THROW(check_predictions(three.view({}), 3, model_of(5)), Error);
  const PredictionsView back = unpacked(three.values, model.layout);
  EXPECT_EQ(back.at(0)->values, (std::vector<double>{1.5, -2e9}));
  EXPECT_FALSE(back.at(1));
  EXPECT_EQ(back.part(2, 1).at(0)->values, (std::vector<double>{0, 7}));
  const double infinity = std::numeric_limits<double>::infinity();
  const Predictions wrong = {.classes = {}, .values = bytes_of<double>({1, infinity})};
  EXPECT_THROW(check_predictions(wrong.view(model.layout), 1, model), Error);
}

}  // namespace
}  // namespace gradmill
