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
#include "support/paths.h"

namespace gradmill::formats {
namespace {

using testing::HasSubstr;
using TextMap = std::map<std::string, std::string>;

/// Reads a file that has the tensors of `model`, and exactly the given metadata.
ModelFile with_metadata(const ModelFile& model,
                        const TextMap& metadata,
                        const ImportOptions& options = {}) {
  nlohmann::json header = parse_json(encode_model_header(model).substr(8));
  header["__metadata__"] = metadata;
  const std::string text = header.dump();
  const std::string length = ml::bytes_from<std::uint64_t>(std::array{text.size()});
  return decode_model(share_bytes(length + text + parameters_of(model)), "m", options);
}

std::string metadata_error(const ModelFile& model, const TextMap& metadata) {
  return error_of([&] { return with_metadata(model, metadata); });
}

TEST(OtherFormats, FilesOfThePreviousReleaseKeepTheirTensors) {
  const auto data = std::filesystem::path(source_path("tests/data/models-0.3"));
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
  }
  EXPECT_GE(files, 3);
}

TEST(OtherFormats, VerifiesTheWeightsOfAFileWithoutAChecksum) {
  std::string bytes =
      read_file(source_path("tests/data/models-0.3/parcels-regressor.safetensors"), 1 << 24);
  bytes[bytes.size() - 4] ^= 1;
  EXPECT_EQ(error_of([&] { return decode_model(bytes, "m"); }),
            "m: is damaged or truncated: its weights do not match its parameters_sha256; replace "
            "it with an intact copy");
}

TEST(OtherFormats, RejectsAnUnknownFormatVersion) {
  EXPECT_EQ(with_metadata(float_model(), {{"format", "pt"}}, {"relu"}).problem,
            float_model().problem);
  for (const std::string format : {"gradmill 9", "gradmill 10"}) {
    EXPECT_THAT(metadata_error(float_model(), {{"format", format}}),
                HasSubstr(format + "', which this release cannot read"));
  }
  for (const std::string format : {"gradmill 1", "gradmill 5"}) {
    EXPECT_THAT(metadata_error(float_model(), {{"format", format}}),
                HasSubstr("m: was written by gradmill 0.1 or 0.2; convert it with gradmill 0.3"));
  }
}

TEST(OtherFormats, TakesTheActivationFromTheFileOrElseFromTheCaller) {
  EXPECT_EQ(
      first_network(with_metadata(float_model(), {{"activation", "ml-py"}}, {"tanh"})).activation(),
      ml::Activation::kMlPy);
  EXPECT_EQ(first_network(with_metadata(float_model(), {}, {"tanh"})).activation(),
            ml::Activation::kTanh);
  EXPECT_THAT(metadata_error(float_model(), {}), HasSubstr("does not specify an activation"));
  EXPECT_EQ(metadata_error(float_model(), {{"activation", "Relu\n"}}),
            "m: is not a model: its activation 'Relu\\x0a' is not supported");
  EXPECT_THAT(metadata_error(zero_model({2, 2}), {{"activation", "ml-py"}}),
              HasSubstr("exactly one hidden layer"));
}

TEST(OtherFormats, ConvertsCommaSeparatedLabels) {
  EXPECT_THAT(labels_of(with_metadata(float_model(), {{"class_labels", "a,b,c,d"}}, {"relu"})),
              testing::ElementsAre("a", "b", "c", "d"));
  for (const std::string label : {"", "a\n0", "\x1b[31m"}) {
    EXPECT_THAT(metadata_error(float_model(), {{"class_labels", label + ",b,c,d"}}),
                HasSubstr("empty or not plain text"));
  }
}

TEST(OtherFormats, ConvertsALogisticOutput) {
  const ModelFile logistic =
      mlp_model({.topology = {{1, 1}}}, ml::bytes_from<float>(std::array{2.0F, -1.0F}));
  int conversions = 0;
  const ImportOptions options = {"relu", [&] { ++conversions; }};
  EXPECT_EQ(parameters_of(with_metadata(logistic, {}, options)),
            ml::bytes_from<float>(std::array{0.0F, 2.0F, 0.0F, -1.0F}));
  EXPECT_EQ(with_metadata(logistic, {{"objective", "squared-error"}}, options).problem.outputs, 1);
  EXPECT_EQ(conversions, 1);
}

}  // namespace
}  // namespace gradmill::formats
