#include "client/report/model_output.h"

#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <map>
#include <string>

#include <gtest/gtest.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "job/assembly.h"
#include "model/exchange/model_format.h"
#include "model/formats/model_file.h"
#include "model/formats/small_model.h"
#include "pipeline/read/data_set.h"

namespace gradmill::client {
namespace {

class ModelOutputTest : public testing::Test {
 protected:
  ModelOutputTest() {
    std::string name = (std::filesystem::temp_directory_path() / "gradmill-test-XXXXXX").string();
    directory_ = ::mkdtemp(name.data());
    specification_.rounds()->rule.topology.units = {2, 4, 3, 2};
    specification_.rounds()->rule.activation = ml::Activation::kTanh;
    specification_.rounds()->rule.optimizer = ml::Optimizer::kMomentum;
    specification_.rounds()->rule.learning_rate = 0.1;
    specification_.rounds()->rule.steps_per_round = 5;
    specification_.rounds()->rule.batch_size = 16;
    specification_.rounds()->rule.label_smoothing = 0.1;
    specification_.rounds()->rule.schedule = ml::Schedule::kCosine;
    specification_.rounds()->rule.seed = 9;
    specification_.rounds()->rule.standardization = {{0.1, -2}, {1e-300, 3}};
    specification_.rounds()->server = {ml::ServerOptimizer::kMomentum, 0.01, 0.9};
    specification_.rounds()->rounds = 7;
    specification_.shards = {{sha256("one"), 1}, {sha256("two"), 1}};
    state_.summary.round = 2;
    weights_ = make_blob(std::string(std::size_t{35} * sizeof(float), '\0'));
    state_.outputs[job::kWeightsOutput] = weights_.ref;
  }
  ~ModelOutputTest() override { std::filesystem::remove_all(directory_); }
  ModelOutputTest(const ModelOutputTest&) = delete;
  ModelOutputTest& operator=(const ModelOutputTest&) = delete;

  std::string path() const { return (directory_ / "m.safetensors").string(); }

  void write_model(const std::string& file) const {
    const std::vector<job::RoundReport> reports = {
        {.round = 1, .validation_error = 0.25, .tasks = {}},
        {.round = 2, .validation_error = 0.5, .tasks = {}}};
    const job::TrainingOutputs outputs(
        "j", {std::make_shared<JobSpecification>(specification_), {}}, state_, reports);
    exchange::write_model_file(file, job::unevaluated_model(outputs, loader_of({weights_})));
  }

  std::filesystem::path directory_;
  JobSpecification specification_;
  job::DurableState state_;
  Blob weights_;
};

TEST_F(ModelOutputTest, RecordsTrainingMetadata) {
  write_model(path());
  const formats::ModelFile model = formats::decode_model(read_file(path(), 1 << 20), "m");
  EXPECT_EQ(formats::first_network(model).spec().topology, specification_.rounds()->rule.topology);
  EXPECT_EQ(model.problem.standardization, specification_.rounds()->rule.standardization);
  EXPECT_EQ(formats::parameters_of(model), *weights_.bytes);
  EXPECT_EQ(formats::first_network(model).activation(), ml::Activation::kTanh);
  const std::map<std::string, std::string> expected = {
      {"labels", R"(["0","1"])"},
      {"positive_class", "1"},
      {"job", "j"},
      {"round", "2"},
      {"hyperparameters",
       "optimizer momentum, eta 0.1, steps-per-round 5, batch-size 16, momentum 0.9, "
       "weight-decay 0, label-smoothing 0.1, schedule cosine, server-optimizer momentum, "
       "server-eta 0.01, server-momentum 0.9, rounds 7, early-stop 0"},
      {"seed", "9"},
      {"data_sha256", sha256(sha256("one").hex() + sha256("two").hex()).hex()},
      {"validation_error", "0.5"},
  };
  EXPECT_EQ(model.metadata, expected);
}

TEST_F(ModelOutputTest, HoldsTheBestRoundOfAJobThatStopsEarly) {
  state_.summary.best_round = 1;
  write_model(path());
  const formats::ModelFile model = formats::decode_model(read_file(path(), 1 << 20), "m");
  EXPECT_EQ(model.metadata.at("round"), "1");
  EXPECT_EQ(model.metadata.at("validation_error"), "0.25");
}

TEST_F(ModelOutputTest, ExtensionSelectsFormat) {
  specification_.rounds()->rule.standardization = {};
  const std::string onnx = (directory_ / "m.onnx").string();
  write_model(onnx);
  EXPECT_GT(std::filesystem::file_size(onnx), weights_.ref.bytes);
}

TEST_F(ModelOutputTest, ValidatesOutputPath) {
  check_model_output("");
  check_model_output(path());
  EXPECT_THROW(check_model_output((directory_ / "m").string()), Error);
  EXPECT_THROW(check_model_output("/nonexistent/m.safetensors"), Error);
}

}  // namespace
}  // namespace gradmill::client
