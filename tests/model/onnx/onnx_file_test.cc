#include "model/onnx/onnx_file.h"

#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <onnx/checker.h>
#include <onnx/onnx_pb.h>
#include <onnx/shape_inference/implementation.h>

#include "ml/parameter_bytes.h"
#include "ml/stump_member.h"
#include "model/formats/error_of.h"
#include "model/formats/small_model.h"

namespace gradmill::exchange {
namespace {

using namespace formats;

using testing::ElementsAre;

/// Exports `model`, verifies it with the ONNX checker and shape inference, and returns the result.
onnx::ModelProto checked(const ModelFile& model) {
  onnx::ModelProto file;
  EXPECT_TRUE(file.ParseFromString(encode_onnx(model)));
  EXPECT_NO_THROW(onnx::checker::check_model(file));
  onnx::ModelProto inferred = file;
  EXPECT_NO_THROW(onnx::shape_inference::InferShapes(
      inferred, onnx::OpSchemaRegistry::Instance(), onnx::ShapeInferenceOptions{true, 1, false}));
  return file;
}

std::vector<std::string> operators(const onnx::ModelProto& file) {
  std::vector<std::string> types;
  for (const onnx::NodeProto& node : file.graph().node()) {
    types.push_back(node.op_type());
  }
  return types;
}

std::map<std::string, std::vector<float>> tensors(const onnx::ModelProto& file) {
  std::map<std::string, std::vector<float>> result;
  for (const onnx::TensorProto& tensor : file.graph().initializer()) {
    result[tensor.name()] = ml::parameters_from<float>(tensor.raw_data());
  }
  return result;
}

ModelFile small_standardized_model() {
  ModelFile model = float_model();
  model.problem.standardization = {{0.5, -2, 0}, {1, 4, 0.1}};
  return model;
}

TEST(OnnxFile, HasOneInputAndOneOutputWithADynamicBatchSize) {
  const onnx::ModelProto file = checked(small_standardized_model());
  EXPECT_EQ(file.ir_version(), 7);
  ASSERT_EQ(file.opset_import_size(), 1);
  EXPECT_EQ(file.opset_import(0).version(), 13);
  EXPECT_EQ(file.producer_version(), GRADMILL_VERSION);
  ASSERT_EQ(file.graph().input_size(), 1);
  ASSERT_EQ(file.graph().output_size(), 1);
  const auto expect = [](const onnx::ValueInfoProto& value, const char* name, int columns) {
    EXPECT_EQ(value.name(), name);
    EXPECT_EQ(value.type().tensor_type().elem_type(), onnx::TensorProto::FLOAT);
    ASSERT_EQ(value.type().tensor_type().shape().dim_size(), 2);
    EXPECT_EQ(value.type().tensor_type().shape().dim(0).dim_param(), "N");
    EXPECT_EQ(value.type().tensor_type().shape().dim(1).dim_value(), columns);
  };
  expect(file.graph().input(0), "features", 3);
  expect(file.graph().output(0), "probabilities", 4);
}

TEST(OnnxFile, StandardizesInItsGraph) {
  const onnx::ModelProto file = checked(small_standardized_model());
  EXPECT_THAT(operators(file), ElementsAre("Sub", "Div", "Gemm", "Relu", "Gemm", "Softmax"));
  EXPECT_THAT(tensors(file).at("mean"), ElementsAre(0.5F, -2, 0));
  EXPECT_THAT(tensors(file).at("std"), ElementsAre(1, 4, 0.1F));
  EXPECT_THAT(operators(checked(float_model())), ElementsAre("Gemm", "Relu", "Gemm", "Softmax"));
}

TEST(OnnxFile, HasAnOperatorForEachActivation) {
  const std::map<ml::Activation, std::vector<std::string>> expected = {
      {ml::Activation::kRelu, {"Gemm", "Relu", "Gemm", "Softmax"}},
      {ml::Activation::kTanh, {"Gemm", "Tanh", "Gemm", "Softmax"}},
      {ml::Activation::kSigmoid, {"Gemm", "Sigmoid", "Gemm", "Softmax"}},
      {ml::Activation::kMlPy, {"Gemm", "Gemm", "Softmax"}},
  };
  for (const auto& [activation, types] : expected) {
    const ModelFile model = small_model<float>(1, activation);
    EXPECT_EQ(operators(checked(model)), types);
  }
}

TEST(OnnxFile, PreservesWeightsExactly) {
  const auto held = tensors(checked(float_model()));
  const std::string block = ml::bytes_from<float>(held.at("layers.0.weight")) +
                            ml::bytes_from<float>(held.at("layers.0.bias")) +
                            ml::bytes_from<float>(held.at("layers.1.weight")) +
                            ml::bytes_from<float>(held.at("layers.1.bias"));
  EXPECT_EQ(block, parameters_of(float_model()));
  // A double n / 7 rounds to what dividing in float gives.
  EXPECT_EQ(tensors(checked(double_model())), held);
}

TEST(OnnxFile, DescribesOnlyItsInterface) {
  std::map<std::string, std::string> held;
  ModelFile model = float_model();
  model.metadata = {
      {"labels", R"(["a","b","c","d"])"}, {"row_fingerprint", "1"}, {"unheard_of", "2"}};
  const onnx::ModelProto file = checked(model);
  for (const onnx::StringStringEntryProto& entry : file.metadata_props()) {
    held[entry.key()] = entry.value();
  }
  EXPECT_EQ(held, (decltype(held){{"labels", R"(["a","b","c","d"])"}}));
}

TEST(OnnxFile, SupportsTheDeepestTopology) {
  const ModelFile model = zero_model(std::vector<std::uint32_t>(65, 1));
  EXPECT_EQ(checked(model).graph().node_size(), 64 + 63 + 1);
}

// For dates, IDs or counters, rounding the mean to float costs much of a standard deviation.
TEST(OnnxFile, StandardizesFeaturesFarFromZeroExactly) {
  ModelFile model = small_standardized_model();
  model.problem.standardization.mean = {10'000'003.48, 0, 0};
  const onnx::ModelProto file = checked(model);
  EXPECT_THAT(operators(file), ElementsAre("Sub", "Sub", "Div", "Gemm", "Relu", "Gemm", "Softmax"));
  const float mean = tensors(file).at("mean")[0];
  const float rest = tensors(file).at("mean_rest")[0];
  EXPECT_NEAR((10'000'005.0F - mean) - rest, 1.52, 1e-6);
}

TEST(OnnxFile, IsDeterministic) {
  EXPECT_EQ(encode_onnx(small_standardized_model()), encode_onnx(small_standardized_model()));
}

TEST(OnnxFile, RejectsValuesOutOfFloatRange) {
  const auto refusal = [](const ModelFile& model) {
    return error_of([&] { return encode_onnx(model); });
  };
  ModelFile model = small_standardized_model();
  model.problem.standardization.mean[1] = 1e300;
  EXPECT_EQ(refusal(model), "a mean of the model is too large for ONNX in float");
  model = small_standardized_model();
  model.problem.standardization.deviation[1] = 1e300;
  EXPECT_EQ(refusal(model), "a standard deviation of the model is too large for ONNX in float");
  model.problem.standardization.deviation[1] = 1e-300;
  EXPECT_EQ(refusal(model), "a standard deviation of the model is too small for ONNX in float");
  model = float_model();
  model.problem.objective = ml::Objective::kSquaredError;
  model.problem.standardization = {std::vector<double>(7, 0), {1, 1, 1, 1, 1, 1, 1e-50}};
  EXPECT_EQ(refusal(model), "a standard deviation of the model is too small for ONNX in float");
  model = small_model(-1e39);
  EXPECT_EQ(refusal(model), "layers.1.bias of the model is too large for ONNX in float");
}

TEST(OnnxFile, NamesALearnerWithoutAnExporter) {
  ModelFile model = mixed_model();
  checked(model);
  model.members.push_back({std::make_shared<ml::StumpMember>(0, 0, std::vector{1.0, 2.0})});
  EXPECT_EQ(error_of([&] { return encode_onnx(model); }),
            "ONNX export does not support the learner 'stump'; save the model as .safetensors");
}

}  // namespace
}  // namespace gradmill::exchange
