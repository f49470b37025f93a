#include "model/exchange/model_format.h"

#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/durable_file.h"
#include "model/formats/error_of.h"
#include "model/formats/small_model.h"

namespace gradmill::exchange {
namespace {

using namespace formats;

using testing::StartsWith;

class ModelFormatTest : public testing::Test {
 protected:
  ModelFormatTest() {
    std::string name = (std::filesystem::temp_directory_path() / "gradmill-test-XXXXXX").string();
    directory_ = ::mkdtemp(name.data());
  }
  ~ModelFormatTest() override { std::filesystem::remove_all(directory_); }
  ModelFormatTest(const ModelFormatTest&) = delete;
  ModelFormatTest& operator=(const ModelFormatTest&) = delete;

  std::string path(const char* name) const { return (directory_ / name).string(); }

  std::filesystem::path directory_;
};

TEST_F(ModelFormatTest, IsSelectedByTheExtension) {
  EXPECT_EQ(model_format_of("m.safetensors"), ModelFormat::kSafetensors);
  EXPECT_EQ(model_format_of("m.npz.onnx"), ModelFormat::kOnnx);
  for (const std::string path : {"", "m", "npz", "m.npy", "m.npz/", "m.NPZ", "m.onnx.gz"}) {
    EXPECT_FALSE(has_model_extension(path)) << path;
    EXPECT_EQ(model_format_of(path), ModelFormat::kSafetensors);
  }
}

TEST_F(ModelFormatTest, RoundTrips) {
  write_model_file(path("m.safetensors"), double_model());
  const ModelFile back = read_model_file(path("m.safetensors"));
  EXPECT_EQ(first_network(back).spec().topology, first_network(double_model()).spec().topology);
  EXPECT_EQ(back.metadata, double_model().metadata);
  EXPECT_EQ(parameters_of(back), parameters_of(double_model()));
}

TEST_F(ModelFormatTest, OnnxIsExportOnly) {
  write_model_file(path("m.onnx"), float_model());
  EXPECT_FALSE(read_file(path("m.onnx"), 1 << 20).empty());
  EXPECT_EQ(error_of([&] { return read_model_file(path("m.onnx")); }),
            path("m.onnx") + ": ONNX is export-only; use a .safetensors file");
}

TEST_F(ModelFormatTest, ErrorsNameTheFile) {
  ModelFile model = float_model();
  model.problem.standardization = {{1e300, 0, 0}, {1, 1, 1}};
  EXPECT_EQ(
      error_of([&] { return write_model_file(path("m.onnx"), model), 0; }),
      path("m.onnx") + " cannot be written: a mean of the model is too large for ONNX in float");
  EXPECT_FALSE(std::filesystem::exists(path("m.onnx")));
  write_model_file(path("m.onnx"), float_model());
  std::filesystem::rename(path("m.onnx"), path("m.safetensors"));
  EXPECT_THAT(error_of([&] { return read_model_file(path("m.safetensors")); }),
              StartsWith(path("m.safetensors") + ": is not a model: "));
}

}  // namespace
}  // namespace gradmill::exchange
