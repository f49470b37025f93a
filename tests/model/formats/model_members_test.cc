// Models whose members differ.
#include <array>
#include <cmath>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "ml/inference/predictor.h"
#include "ml/stump_member.h"
#include "model/formats/error_of.h"
#include "model/formats/small_model.h"

namespace gradmill::formats {
namespace {

using testing::HasSubstr;

ModelFile with_stump(ModelFile model) {
  ml::StumpMember::register_kind();
  model.members.push_back({std::make_shared<ml::StumpMember>(1, 1, std::vector{20.0, 40.0}), 4});
  return model;
}

TEST(ModelMembers, RoundTrip) {
  const ModelFile model = with_stump(mixed_model());
  const ModelFile copy = decode_model(encode_model_file(model), "m");
  EXPECT_EQ(copy.problem, model.problem);
  EXPECT_EQ(first_network(copy).spec(), first_network(model).spec());
  EXPECT_EQ(copy.metadata, model.metadata);
  EXPECT_EQ(file_bytes(copy), file_bytes(model));
}

TEST(ModelMembers, PredictTheWeightedMeanOfTheirBoundedOutputs) {
  ml::Predictor predictor(mixed_model().problem, mixed_model().members);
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
    std::string bytes = unchecked_file_bytes(mixed_model());
    bytes.replace(bytes.find(from), from.size(), to);
    return error_of([&] { return decode_model(bytes, "m"); });
  };
  EXPECT_THAT(error_with(R"(weight\":3)", R"(weight\":0)"), HasSubstr("invalid weight"));
  EXPECT_THAT(error_with(R"(settings\":1)", R"(settings\":0)"), HasSubstr("layers do not match"));
  EXPECT_THAT(error_with(R"(outputs\":1)", R"(outputs\":0)"), HasSubstr("from 1 to 65536"));
  EXPECT_THAT(error_with("0.embedding", "1.embedding"), HasSubstr("does not match its tensors"));
  EXPECT_THAT(error_with("0.embedding", "2.embedding"), HasSubstr("none of its 2 members"));
  EXPECT_THAT(error_with("lowest", "lowesT"), HasSubstr("its lowesT '0' is not supported"));
  EXPECT_THAT(error_with("learner", "learneR"), HasSubstr("malformed"));
  EXPECT_THAT(error_with("mlp", "svm"), HasSubstr("unknown learner 'svm'"));
}

TEST(ModelMembers, OfDifferentLearnersAreAveragedAndHashedInOrder) {
  const ModelFile model = decode_model(file_bytes(with_stump(mixed_model())), "m");
  const std::array<float, 4> rows = {1, 2, 9, 1};
  std::array<double, 2> networks{};
  std::array<double, 2> all{};
  ml::Predictor(model.problem, mixed_model().members)
      .predict_outputs({2, 2, rows.data()}, networks.data());
  ml::Predictor(model.problem, model.members).predict_outputs({2, 2, rows.data()}, all.data());
  EXPECT_DOUBLE_EQ(all[0], (networks[0] + 40) / 2);
  EXPECT_DOUBLE_EQ(all[1], (networks[1] + 20) / 2);
  EXPECT_EQ(formats::parameters_digest(model),
            sha256(file_bytes(model).substr(encode_model_header(model).size())));
}

TEST(ModelMembers, NeedNoKernelForTheTopClass) {
  const std::vector<ml::WeightedMember> members = {
      {std::make_shared<ml::StumpMember>(0, 4, std::vector{0.5, 0.5, 0.25, 0.75})}};
  std::vector<std::uint8_t> rows(ml::MemberBatch::kRowsMax + 1);
  rows.back() = 5;
  std::vector<std::uint16_t> classes(rows.size());
  std::vector<float> probabilities(rows.size());
  ml::Predictor({.row_width = 1, .outputs = 2}, members)
      .predict({rows.size(), 1, rows.data()}, classes.data(), probabilities.data());
  EXPECT_EQ(classes.front(), 0);
  EXPECT_EQ(classes.back(), 1);
  EXPECT_EQ(probabilities.back(), 0.75F);
}

TEST(ModelMembers, ThatAreAlikeShareTheirSettingsAndTheirGroup) {
  ModelFile model = float_model();
  model.members.push_back({double_model().members[0].member, 2});
  model.members.push_back({float_model().members[0].member, 5});
  EXPECT_THAT(encode_model_header(model), testing::Not(HasSubstr("settings.1.")));
  const std::vector<ml::MemberGroup> groups = ml::group_members(model.members);
  ASSERT_EQ(groups.size(), 2);
  EXPECT_EQ(groups[0],
            (ml::MemberGroup{
                "mlp", {"3-2-4", {{"activation", "relu"}, {"precision", "float"}}}, 2, 0.75}));
}

}  // namespace
}  // namespace gradmill::formats
