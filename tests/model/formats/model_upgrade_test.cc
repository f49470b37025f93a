// Model files of earlier releases and of other tools.
#include <array>
#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/durable_file.h"
#include "base/json_text.h"
#include "model/formats/error_of.h"
#include "model/formats/small_model.h"

namespace gradmill::formats {
namespace {

using testing::HasSubstr;
using TextMap = std::map<std::string, std::string>;

/// Reads a file that has the tensors of `model`, and exactly the given metadata.
ModelFile upgraded(const ModelFile& model,
                   const TextMap& metadata,
                   const ImportOptions& options = {}) {
  nlohmann::json header = parse_json(encode_model_header(model).substr(8));
  header["__metadata__"] = metadata;
  const std::string text = header.dump();
  const std::string length = ml::bytes_from<std::uint64_t>(std::array{text.size()});
  return decode_model(share_bytes(length + text + parameters_of(model)), "m", options);
}

std::string upgrade_error(const ModelFile& model, const TextMap& metadata) {
  return error_of([&] { return upgraded(model, metadata); });
}

TEST(ModelUpgrade, ReleasedFilesKeepTheirTensorsAndLeaveNoLegacyMetadata) {
  const auto data = std::filesystem::path(GRADMILL_SOURCE_DIR) / "tests/data";
  int files = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(data)) {
    if (entry.path().extension() != ".safetensors") {
      continue;
    }
    SCOPED_TRACE(entry.path());
    ++files;
    const std::string original = read_file(entry.path(), 1 << 24);
    const ModelFile model = decode_model(original, "m");
    const std::string rewritten = file_bytes(model);
    EXPECT_TRUE(original.ends_with(rewritten.substr(encode_model_header(model).size())));
    EXPECT_TRUE(file_bytes(decode_model(rewritten, "m")) == rewritten);
    for (const char* const key : {"format",
                                  "activation",
                                  "topology",
                                  "objective",
                                  "class_labels",
                                  "member_specs",
                                  "input_layout.0"}) {
      EXPECT_FALSE(model.metadata.contains(key)) << key;
    }
  }
  EXPECT_GE(files, 13);
}

TEST(ModelUpgrade, VerifiesTheWeightsOfAFileWithoutAChecksum) {
  std::string bytes = read_file(
      GRADMILL_SOURCE_DIR "/tests/data/models-0.3/parcels-regressor.safetensors", 1 << 24);
  bytes[bytes.size() - 4] ^= 1;
  EXPECT_EQ(error_of([&] { return decode_model(bytes, "m"); }),
            "m: is damaged or truncated: its weights do not match its parameters_sha256; replace "
            "it with an intact copy");
}

TEST(ModelUpgrade, RejectsAnUnknownFormatVersion) {
  for (const char* const format : {"gradmill 1", "pt"}) {
    EXPECT_EQ(upgraded(float_model(), {{"format", format}}, {"relu"}).problem,
              float_model().problem);
  }
  for (const std::string format : {"gradmill 2", "gradmill 8"}) {
    EXPECT_THAT(upgrade_error(float_model(), {{"format", format}}),
                HasSubstr(format + "', which this release cannot read"));
  }
}

TEST(ModelUpgrade, TakesTheActivationFromTheFileOrElseFromTheCaller) {
  EXPECT_EQ(
      first_network(upgraded(float_model(), {{"activation", "ml-py"}}, {"tanh"})).activation(),
      ml::Activation::kMlPy);
  EXPECT_EQ(first_network(upgraded(float_model(), {}, {"tanh"})).activation(),
            ml::Activation::kTanh);
  EXPECT_THAT(upgrade_error(float_model(), {}), HasSubstr("does not specify an activation"));
  EXPECT_EQ(upgrade_error(float_model(), {{"activation", "Relu\n"}}),
            "m: is not a model: its activation 'Relu\\x0a' is not supported");
  EXPECT_THAT(upgrade_error(zero_model({2, 2}), {{"activation", "ml-py"}}),
              HasSubstr("exactly one hidden layer"));
}

TEST(ModelUpgrade, ConvertsCommaSeparatedLabels) {
  EXPECT_THAT(labels_of(upgraded(float_model(), {{"class_labels", "a,b,c,d"}}, {"relu"})),
              testing::ElementsAre("a", "b", "c", "d"));
  for (const std::string label : {"", "a\n0", "\x1b[31m"}) {
    EXPECT_THAT(upgrade_error(float_model(), {{"class_labels", label + ",b,c,d"}}),
                HasSubstr("empty or not plain text"));
  }
}

TEST(ModelUpgrade, ConvertsOnlyAForeignLogisticOutput) {
  const ModelFile logistic =
      mlp_model({.topology = {{1, 1}}}, ml::bytes_from<float>(std::array{2.0F, -1.0F}));
  int conversions = 0;
  const ImportOptions options = {"relu", [&] { ++conversions; }};
  EXPECT_EQ(parameters_of(upgraded(logistic, {}, options)),
            ml::bytes_from<float>(std::array{0.0F, 2.0F, 0.0F, -1.0F}));
  EXPECT_EQ(upgraded(logistic, {{"format", "gradmill 1"}}, options).problem.outputs, 1);
  EXPECT_EQ(upgraded(logistic, {{"objective", "squared-error"}}, options).problem.outputs, 1);
  EXPECT_EQ(conversions, 1);
}

TEST(ModelUpgrade, DerivesTheProblemFromTheMemberSpecs) {
  TextMap metadata = {
      {"format", "gradmill 5"}, {"activation", "relu"}, {"objective", "squared-error"}};
  EXPECT_THAT(upgrade_error(float_model(), metadata), HasSubstr("list of members"));
  metadata["member_specs"] = "[]";
  EXPECT_THAT(upgrade_error(float_model(), metadata), HasSubstr("none of its 0 members"));
  metadata["member_specs"] = R"([{"layout":0,"link":"logit","lowest":0,"highest":9,"weight":2}])";
  EXPECT_THAT(upgrade_error(float_model(), metadata), HasSubstr("invalid layout"));
  metadata["input_layout.0"] = "";
  const ModelFile model = upgraded(float_model(), metadata);
  EXPECT_EQ(model.problem, (ml::Problem{ml::Objective::kSquaredError, 3, 4, true, 0}));
  EXPECT_EQ(first_network(model).spec().output, (ml::OutputTransform{ml::Link::kLogit, 0, 9}));
  EXPECT_EQ(model.members.at(0).weight, 2);
}

}  // namespace
}  // namespace gradmill::formats
