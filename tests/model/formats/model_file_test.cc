#include "model/formats/model_file.h"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "model/formats/error_of.h"
#include "model/formats/small_model.h"

namespace gradmill::formats {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

std::string number_bytes(std::uint64_t value) {
  std::string bytes(sizeof value, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    bytes[i] = static_cast<char>(value >> (8 * i));
  }
  return bytes;
}

/// Builds a safetensors file from an arbitrary, possibly invalid, header and data section.
std::string file_of(const std::string& header, const std::string& data) {
  return number_bytes(header.size()) + header + data;
}

ModelFile decode_file(std::string_view bytes) {
  return decode_model(share_bytes(std::string(bytes)), "m", {"relu"});
}

std::string file_error(const std::string& bytes) {
  std::string message = error_of([&] { return decode_file(bytes); });
  EXPECT_THAT(message, StartsWith("m: is not a model: "));
  return message;
}

/// Builds a model file with topology {2, 1}, replacing `from` with `to` in its header.
std::string tiny_with(std::string_view from, std::string_view to) {
  std::string header = R"({"layers.0.bias":{"data_offsets":[8,12],"dtype":"F32","shape":[1]},)"
                       R"("layers.0.weight":{"data_offsets":[0,8],"dtype":"F32","shape":[1,2]}})";
  const std::size_t at = header.find(from);
  EXPECT_NE(at, std::string::npos) << from;
  header.replace(at, from.size(), to);
  return file_of(header, std::string(12, '\0'));
}

TEST(ModelFile, EncodesTheExpectedBytes) {
  ModelFile model = zero_model({2, 1});
  model.problem.target_min = 0;
  model.metadata = {{"round", "3"}};
  const std::string json =
      R"({"__metadata__":{"checksum":"174e07c4","format":"gradmill 8",)"
      R"("members":"[{\"learner\":\"mlp\",\"settings\":0,\"weight\":1.0}]",)"
      R"("problem":"{\"multi_label\":false,\"objective\":\"cross-entropy\",\"outputs\":1,)"
      R"(\"row_width\":2,\"target_min\":0.0}","round":"3","settings.0.activation":"relu"},)"
      R"("layers.0.bias":{"data_offsets":[8,12],"dtype":"F32","shape":[1]},)"
      R"("layers.0.weight":{"data_offsets":[0,8],"dtype":"F32","shape":[1,2]}})";
  EXPECT_EQ(encode_model_header(model), file_of(json + std::string(-json.size() % 8, ' '), ""));
}

// Inspects the header without the JSON library, as an independent reader would.
TEST(ModelFile, HeaderRecordsTensorOffsets) {
  const std::string bytes = file_bytes(float_model());
  std::size_t length = 0;
  for (std::size_t i = 8; i-- > 0;) {
    length = length * 256 + static_cast<unsigned char>(bytes[i]);
  }
  EXPECT_EQ(length % 8, 0);
  EXPECT_EQ(bytes.size(), 8 + length + 80);
  const std::string header = bytes.substr(8, length);
  EXPECT_EQ(header.front(), '{');
  const auto tensor = [&](const std::string& name) {
    const std::size_t at = header.find("\"" + name + "\":{");
    EXPECT_NE(at, std::string::npos) << name;
    return header.substr(at, header.find('}', at) - at);
  };
  EXPECT_THAT(tensor("layers.0.weight"), HasSubstr(R"("data_offsets":[0,24])"));
  EXPECT_THAT(tensor("layers.0.weight"), EndsWith(R"("shape":[2,3])"));
  EXPECT_THAT(tensor("layers.0.bias"), HasSubstr(R"("data_offsets":[24,32])"));
  EXPECT_THAT(tensor("layers.0.bias"), EndsWith(R"("shape":[2])"));
  EXPECT_THAT(tensor("layers.1.weight"), HasSubstr(R"("data_offsets":[32,64])"));
  EXPECT_THAT(tensor("layers.1.weight"), EndsWith(R"("shape":[4,2])"));
  EXPECT_THAT(tensor("layers.1.bias"), HasSubstr(R"("data_offsets":[64,80])"));
  EXPECT_THAT(tensor("layers.1.bias"), HasSubstr(R"("dtype":"F32")"));
}

TEST(ModelFile, RoundTrips) {
  for (const ModelFile& model : {float_model(), double_model()}) {
    const ModelFile back = decode_file(file_bytes(model));
    EXPECT_EQ(first_network(back).spec().topology, first_network(model).spec().topology);
    EXPECT_EQ(back.metadata, model.metadata);
    EXPECT_EQ(parameters_of(back), parameters_of(model));
    EXPECT_EQ(file_bytes(back), file_bytes(model));
  }
}

TEST(ModelFile, PreservesStandardizationExactly) {
  const ModelFile model = standardized_model();
  const ModelFile back = decode_file(file_bytes(model));
  EXPECT_EQ(back.problem.standardization, model.problem.standardization);
  EXPECT_EQ(back.metadata, model.metadata);
  EXPECT_EQ(file_bytes(back), file_bytes(model));
  EXPECT_THAT(file_bytes(model), HasSubstr(R"("standardization_mean":"[0.1,-1e+300,0.0]")"));
  EXPECT_TRUE(decode_file(file_bytes(float_model())).problem.standardization.empty());
}

TEST(ModelFile, StoresStandardizationForMaximumFeatureCount) {
  ModelFile model = zero_model({65'536, 1});
  model.problem.standardization = {std::vector<double>(65'536, -1.2345678901234567e-300),
                                   std::vector<double>(65'536, 1.2345678901234567e-300)};
  EXPECT_EQ(decode_file(file_bytes(model)).problem.standardization, model.problem.standardization);
}

TEST(ModelFile, AcceptsNonCanonicalJsonLists) {
  ModelFile model = float_model();
  model.metadata["standardization_mean"] = " [0, -1 ,2E0]\n";
  model.metadata["standardization_deviation"] = "[1,2,3]";
  EXPECT_EQ(decode_file(file_bytes(model)).problem.standardization,
            (ml::Standardization{{0, -1, 2}, {1, 2, 3}}));
}

TEST(ModelFile, RejectsInvalidStandardization) {
  for (const std::string list : {"",
                                 "null",
                                 "1,2,3",
                                 "[]",

                                 "[1,2,]",
                                 "[1,2,3",
                                 "[1,2,3]]",
                                 "[1,2,3]x",
                                 "[1,2,nan]",
                                 "[1,2,1e999]",
                                 "[1,2,\"3\"]",
                                 "[1,2,null]",
                                 "[1,2,true]",
                                 "[1,[2,3]]",
                                 "{\"a\":1,\"b\":2,\"c\":3}"}) {
    for (const std::string key : {"standardization_mean", "standardization_deviation"}) {
      ModelFile model = float_model();
      model.metadata["standardization_mean"] = "[1,2,3]";
      model.metadata["standardization_deviation"] = "[1,2,3]";
      model.metadata[key] = list;
      EXPECT_THAT(file_error(file_bytes(model)),
                  EndsWith("its metadata '" + key + "' is not a list of finite numbers"))
          << list;
    }
  }
  ModelFile model = float_model();
  model.metadata["standardization_mean"] = "[1,2,3]";
  EXPECT_THAT(file_error(file_bytes(model)), EndsWith("needs 3 means and 3 standard deviations"));
  for (const char* const deviation : {"[1,0,1]", "[1,-0.0,1]", "[1,1,-1]", "[1e-400,1,1]"}) {
    model.metadata["standardization_deviation"] = deviation;
    EXPECT_THAT(file_error(file_bytes(model)),
                EndsWith("its standard deviations must all be positive"))
        << deviation;
  }
  model.metadata["standardization_deviation"] = std::string(1'000'000, '[') + ",,";
  EXPECT_THAT(file_error(file_bytes(model)), HasSubstr("is not a list of finite numbers"));
}

TEST(ModelFile, SupportsMaximumDepth) {
  const ModelFile model = zero_model(std::vector<std::uint32_t>(65, 1));
  EXPECT_EQ(first_network(decode_file(file_bytes(model))).spec().topology,
            first_network(model).spec().topology);
}

TEST(ModelFile, RejectsTruncationAndTrailingBytes) {
  for (const std::string& bytes :
       {file_bytes(float_model()), unchecked_file_bytes(double_model())}) {
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      // Copy the prefix, so that AddressSanitizer detects any read past its end.
      const std::string cut(bytes, 0, size);
      EXPECT_THROW(static_cast<void>(decode_file(cut)), Error) << size;
    }
    EXPECT_THROW(static_cast<void>(decode_file(bytes + '\0')), Error);
  }
}

// This includes the checksum's own key and digits, and the format version.
TEST(ModelFile, RejectsEveryFlippedBit) {
  const std::string bytes = file_bytes(standardized_model());
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    std::string changed = bytes;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << bit % 8));
    EXPECT_THROW(static_cast<void>(decode_file(changed)), Error) << bit;
  }
}

TEST(ModelFile, HeaderCorruptionNeverChangesParametersWithoutAChecksum) {
  const ModelFile model = float_model();
  const std::string bytes = unchecked_file_bytes(model);
  const std::size_t header_bytes = bytes.size() - parameters_of(model).size();
  std::size_t accepted = 0;
  const auto try_with = [&](std::size_t at, char byte) {
    std::string changed = bytes;
    changed[at] = byte;
    try {
      const ModelFile back = decode_file(changed);
      ++accepted;
      EXPECT_EQ(first_network(back).spec().topology, first_network(model).spec().topology)
          << at << ' ' << byte;
      EXPECT_EQ(parameters_of(back), parameters_of(model)) << at << ' ' << byte;
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    }
  };
  for (std::size_t at = 0; at < header_bytes; ++at) {
    for (unsigned bit = 1; bit < 256; bit *= 2) {
      try_with(at, static_cast<char>(static_cast<unsigned char>(bytes[at]) ^ bit));
    }
    // These characters are the most likely to produce different but valid JSON.
    for (const char byte : std::string_view("0123456789\"{}[],:.-+eE \\\n\0\xFF", 27)) {
      try_with(at, byte);
    }
  }
  // Changes to metadata values or to the padding whitespace are harmless.
  EXPECT_GT(accepted, 0);
}

TEST(ModelFile, AcceptsHeaderEntriesInAnyOrder) {
  EXPECT_EQ(decode_file(
                file_of(R"({"layers.0.weight":{"shape":[1,2],"dtype":"F32","data_offsets":[0,8]},)"
                        R"( "layers.0.bias":{"data_offsets":[8,12],"dtype":"F32","shape":[1]}})",
                        std::string(12, '\0')))
                .problem.row_width,
            2);
}

TEST(ModelFile, RejectsOutOfOrderTensorData) {
  const std::string header =
      R"({"layers.0.bias":{"data_offsets":[0,4],"dtype":"F32","shape":[1]},)"
      R"("layers.0.weight":{"data_offsets":[4,12],"dtype":"F32","shape":[1,2]}})";
  EXPECT_THAT(file_error(file_of(header, std::string(12, '\0'))),
              HasSubstr("the order of the tensors in its data section is not supported"));
}

TEST(ModelFile, RejectsOversizedHeader) {
  EXPECT_THAT(file_error(""), EndsWith("it has only 0 bytes"));
  EXPECT_THAT(file_error(number_bytes(1)),
              HasSubstr("the declared header length is 1 of its 8 bytes: the file is truncated, "
                        "has an oversized header"));
  EXPECT_THAT(file_error(number_bytes(UINT64_MAX) + "{}"),
              HasSubstr("the declared header length is 18446744073709551615 of its 10 bytes"));
  const std::size_t too_long = (std::size_t{16} << 20U) + 1;
  EXPECT_THAT(file_error(file_of("{}" + std::string(too_long - 2, ' '), "")),
              HasSubstr("the declared header length is 16777217 of its 16777225 bytes"));
}

TEST(ModelFile, RejectsMalformedJsonHeader) {
  for (const std::string& header : {std::string(""),
                                    std::string("{"),
                                    std::string(" {}"),
                                    std::string("[]"),
                                    std::string("{}x"),
                                    std::string("{}\0", 3),
                                    std::string("{}\0{}", 5),
                                    std::string("{\"a\":1e999}"),
                                    std::string("{\"\xFF\":1}"),
                                    std::string("{\"a\":NaN}"),
                                    std::string("{/**/}"),
                                    std::string("{\"a\":\"\n\"}")}) {
    EXPECT_THAT(file_error(file_of(header, "")), HasSubstr("header is not JSON")) << header;
  }
}

TEST(ModelFile, RejectsDuplicateKeys) {
  EXPECT_THAT(file_error(file_of(R"({"a":1,"a":1})", "")), EndsWith("its header has 'a' twice"));
  EXPECT_THAT(file_error(tiny_with(R"("dtype")", R"("\u0064type":"F32","dtype")")),
              EndsWith("its header has 'dtype' twice"));
  EXPECT_THAT(file_error(file_of(R"({"__metadata__":{"a":"1","b":"","a":"1"}})", "")),
              EndsWith("its header has 'a' twice"));
}

TEST(ModelFile, RejectsExcessiveNestingOrValueCount) {
  EXPECT_THAT(file_error(file_of("{\"a\":" + std::string(1'000'000, '['), "")),
              EndsWith("nested too deeply"));
  std::string nested;
  for (int i = 0; i < 100'000; ++i) {
    nested += "{\"a\":";
  }
  EXPECT_THAT(file_error(file_of(nested, "")), EndsWith("nested too deeply"));
  std::string dense = "{\"a\":[0";
  for (int i = 0; i < 1'000'000; ++i) {
    dense += ",0";
  }
  EXPECT_THAT(file_error(file_of(dense + "]}", "")), EndsWith("too many values"));
}

TEST(ModelFile, RejectsNonStringMetadata) {
  EXPECT_THAT(file_error(tiny_with("{", R"({"__metadata__":null,)")),
              EndsWith("is not a JSON object"));
  EXPECT_THAT(file_error(tiny_with("{", R"({"__metadata__":{"a":1},)")),
              EndsWith("its metadata 'a' is not a string"));
}

TEST(ModelFile, RejectsInvalidTensorNames) {
  for (const std::string name : {"",
                                 "weight",
                                 "layers.0",
                                 "layers..bias",
                                 "layers.00.bias",
                                 "layers.-1.bias",
                                 "layers.64.bias",
                                 "layers.0.biases",
                                 "layers.",
                                 "layers.bias",
                                 "layers.99999999999999999999.bias",
                                 "Layers.0.bias"}) {
    EXPECT_THAT(file_error(tiny_with("layers.0.bias", name)),
                HasSubstr("'" + name + "' is not a valid tensor name"));
  }
}

TEST(ModelFile, RejectsMissingTensor) {
  EXPECT_THAT(file_error(tiny_with("layers.0.bias", "layers.1.bias")),
              EndsWith("layers.0.bias is missing"));
  EXPECT_THAT(file_error(tiny_with("layers.0.weight", "layers.1.weight")),
              EndsWith("layers.0.weight is missing"));
  EXPECT_THAT(file_error(file_of("{}", "")), HasSubstr("it has no layers"));
  EXPECT_THAT(file_error(file_of(
                  R"({"layers.0.weight":{"data_offsets":[0,8],"dtype":"F32","shape":[1,2]}})",
                  std::string(8, '\0'))),
              EndsWith("layers.0.bias is missing"));
}

TEST(ModelFile, RejectsInvalidTensorEntry) {
  EXPECT_THAT(file_error(tiny_with("F32", "F16")),
              EndsWith("layers.0.bias has dtype 'F16'; store weights as F32 or F64"));
  EXPECT_THAT(file_error(tiny_with("F32", "I32")), HasSubstr("has the wrong dtype"));
  EXPECT_THAT(file_error(tiny_with("[1]", "[1],\"more\":0")), HasSubstr("and nothing else"));
  EXPECT_THAT(file_error(tiny_with("\"dtype\":\"F32\",", "")), HasSubstr("needs dtype"));
  EXPECT_THAT(file_error(tiny_with("\"F32\"", "32")), HasSubstr("needs dtype"));
  EXPECT_THAT(file_error(file_of(R"({"layers.0.bias":[]})", "")), HasSubstr("needs dtype"));
  EXPECT_THAT(file_error(file_of(R"({"layers.0.bias":1})", "")), HasSubstr("needs dtype"));
}

TEST(ModelFile, RejectsInvalidShapes) {
  for (const char* shape : {"[1,1]", "[]"}) {
    EXPECT_THAT(file_error(tiny_with("[1]", shape)), EndsWith("bias needs shape [out]"));
  }
  for (const char* shape :
       {"1", "\"1\"", "[-1]", "[1.0]", "[true]", "[1e3]", "[18446744073709551616]"}) {
    EXPECT_THAT(file_error(tiny_with("[1]", shape)),
                EndsWith("layers.0.bias has an invalid shape"));
  }
  EXPECT_THAT(file_error(tiny_with("[1,2]", "[2,1]")),
              EndsWith("layers.0.bias does not match the shape of layers.0.weight"));
  for (const char* shape : {"[0,2]",
                            "[1,0]",
                            "[1,3]",
                            "[4611686018427387906,1]",
                            "[4294967296,4294967296]",
                            "[18446744073709551615,18446744073709551615]"}) {
    EXPECT_THAT(file_error(tiny_with("[1,2]", shape)),
                EndsWith("data_offsets of layers.0.weight do not match its shape"));
  }
  ModelFile model = float_model();
  std::string chained = unchecked_file_bytes(model);
  chained.replace(chained.find("[4,2]"), 5, "[2,4]");
  EXPECT_THAT(file_error(chained),
              EndsWith("layers.1.weight does not match the shape of layers.0.bias"));
}

TEST(ModelFile, RejectsATensorLargerThanTheFile) {
  const std::string header =
      R"({"layers.0.bias":{"data_offsets":[17179869184,17180131328],"dtype":"F32","shape":[65536]},)"
      R"("layers.0.weight":{"data_offsets":[0,17179869184],"dtype":"F32","shape":[65536,65536]}})";
  EXPECT_THAT(file_error(file_of(header, "")), HasSubstr("truncated"));
}

TEST(ModelFile, RejectsInvalidOffsets) {
  for (const char* offsets : {"[8]", "[8,12,16]", "[8.0,12]", "[-4,0]", "{}", "[8,null]"}) {
    EXPECT_THAT(file_error(tiny_with("[8,12]", offsets)),
                EndsWith("layers.0.bias needs data_offsets [begin, end]"));
  }
  for (const char* offsets :
       {"[12,8]", "[8,16]", "[8,8]", "[0,18446744073709551615]", "[18446744073709551615,3]"}) {
    EXPECT_THAT(file_error(tiny_with("[8,12]", offsets)),
                EndsWith("data_offsets of layers.0.bias do not match its shape"));
  }
  for (const char* offsets : {"[4,8]", "[0,4]"}) {
    EXPECT_THAT(file_error(tiny_with("[8,12]", offsets)), HasSubstr("a gap or an overlap"));
  }
  for (const char* offsets : {"[9,13]", "[18446744073709551611,18446744073709551615]"}) {
    EXPECT_THAT(file_error(tiny_with("[8,12]", offsets)), HasSubstr("truncated"));
  }
  EXPECT_THAT(file_error(tiny_with("{", "{") + "more"),
              EndsWith("its data section has 16 bytes; its header declares 12"));
}

TEST(ModelFile, RejectsNonFiniteParameter) {
  for (const float value :
       {std::numeric_limits<float>::quiet_NaN(), -std::numeric_limits<float>::infinity()}) {
    const ModelFile model = small_model(value);
    EXPECT_THAT(file_error(file_bytes(model)),
                EndsWith("layers.1.bias has a non-finite value at index 3"));
  }
  for (const double value :
       {std::numeric_limits<double>::signaling_NaN(), std::numeric_limits<double>::infinity()}) {
    const ModelFile model = small_model(value);
    EXPECT_THAT(file_error(file_bytes(model)),
                EndsWith("layers.1.bias has a non-finite value at index 3"));
  }
}

TEST(ModelFile, EncodingRejectsInvalidOrOversizedMetadata) {
  ModelFile model = float_model();
  model.metadata["name"] = "\xFF";
  EXPECT_EQ(error_of([&] { return encode_model_header(model); }),
            "the model's metadata is not valid UTF-8");
  model.metadata["name"] = std::string(std::size_t{16} << 20U, 'x');
  EXPECT_EQ(error_of([&] { return encode_model_header(model); }),
            "the model's metadata exceeds the limit of 16 MiB");
  EXPECT_EQ(error_of([] { return encode_model_header(float_model(), 16U << 20U); }),
            "the model's metadata exceeds the limit of 16 MiB");
}

}  // namespace
}  // namespace gradmill::formats
