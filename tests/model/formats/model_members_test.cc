#include "model/formats/model_members.h"

#include <array>
#include <cmath>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/formats/error_of.h"
#include "model/formats/npz_file.h"
#include "model/formats/small_model.h"

namespace gradmill::formats {
namespace {

using testing::HasSubstr;

TEST(ModelMembers, RoundTripThroughBothFormats) {
  const ModelFile model = mixed_model();
  for (const ModelFile& copy :
       {decode_model(encode_model_file(model), "m"), decode_npz(encode_npz(model), "m")}) {
    EXPECT_EQ(copy.specs, model.specs);
    EXPECT_EQ(copy.metadata, model.metadata);
    EXPECT_EQ(copy.standardization, model.standardization);
    EXPECT_EQ(copy.parameters, model.parameters);
  }
}

TEST(ModelMembers, PredictTheWeightedMeanOfTheirBoundedOutputs) {
  ml::Predictor predictor(std::make_shared<ml::PreparedNetwork>(network_of(mixed_model())));
  const std::array<float, 8> rows = {1, 2, 1, 7, -9, 1, 9, 1};
  std::array<double, 4> outputs{};
  predictor.predict_outputs({4, 2, rows.data()}, outputs.data());
  EXPECT_NEAR(outputs[0], 0.75 * 10 * std::exp(1.5) + 0.25 * (10 + 2 * (1 + 5 + 6)), 1e-9);
  EXPECT_NEAR(outputs[1], 0.75 * 10 * std::exp(1.0) + 0.25 * (10 + 2 * (1 + 1 + 2)), 1e-9);
  EXPECT_NEAR(outputs[2], 0.75 * 10 + 0.25 * 7, 1e-9);
  EXPECT_NEAR(outputs[3], 0.75 * 100 + 0.25 * (10 + 2 * (9 + 3 + 4)), 1e-9);

  const std::array<std::uint8_t, 2> bytes = {1, 2};
  double from_bytes = 0;
  predictor.predict_outputs({1, 2, bytes.data()}, &from_bytes);
  EXPECT_EQ(from_bytes, outputs[0]);
}

TEST(ModelMembers, MustAgreeWithTheTensors) {
  const auto error_with = [](const std::string& from, const std::string& to) {
    std::string bytes(*encode_model_file(mixed_model()));
    bytes.replace(bytes.find(from), from.size(), to);
    return error_of([&] { return decode_model(bytes, "m"); });
  };
  EXPECT_THAT(error_with(R"(layout\":1)", R"(layout\":2)"), HasSubstr("invalid layout"));
  EXPECT_THAT(error_with(R"(weight\":3)", R"(weight\":0)"), HasSubstr("or weight"));
  EXPECT_THAT(error_with(R"(layout\":1)", R"(layout\":0)"), HasSubstr("layers do not match"));
  EXPECT_THAT(error_with("0.embedding", "1.embedding"), HasSubstr("does not match its tensors"));
  EXPECT_THAT(error_with("lowest", "lowesT"), HasSubstr("malformed"));
  EXPECT_THAT(error_with("member_specs", "member_specS"), HasSubstr("list of members"));
}

TEST(ModelMembers, WithoutSpecsMustBeAlike) {
  ModelFile model = float_model();
  model.members = 2;
  std::string bytes = encode_model_header(model) + model.parameters + model.parameters;
  EXPECT_TRUE(decode_model(bytes, "m").specs.empty());
  bytes.replace(bytes.find("members.1.layers.1.bias"), 9, "members.2");
  EXPECT_THAT(error_of([&] { return decode_model(bytes, "m"); }),
              HasSubstr("an ensemble needs at least two members"));
}

}  // namespace
}  // namespace gradmill::formats
