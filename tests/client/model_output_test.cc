#include "client/report/model_output.h"

#include <unistd.h>

#include <cstddef>
#include <filesystem>
#include <map>
#include <string>

#include <gtest/gtest.h>

#include "base/durable_file.h"
#include "base/error.h"
#include "engine/plan/warm_start.h"
#include "model/exchange/model_format.h"
#include "model/formats/model_file.h"
#include "model/formats/small_model.h"

namespace gradmill::client {
namespace {

class ModelOutputTest : public testing::Test {
 protected:
  ModelOutputTest() {
    std::string name = (std::filesystem::temp_directory_path() / "gradmill-test-XXXXXX").string();
    directory_ = ::mkdtemp(name.data());
    specification_.training().rule.topology.units = {2, 4, 3, 2};
    specification_.training().rule.activation = ml::Activation::kTanh;
    specification_.training().rule.optimizer = ml::Optimizer::kMomentum;
    specification_.training().rule.learning_rate = 0.1;
    specification_.training().rule.steps_per_round = 5;
    specification_.training().rule.batch_size = 16;
    specification_.training().rule.label_smoothing = 0.1;
    specification_.training().rule.schedule = ml::Schedule::kCosine;
    specification_.training().rule.seed = 9;
    specification_.training().rule.standardization = {{0.1, -2}, {1e-300, 3}};
    specification_.training().server = {ml::ServerOptimizer::kAdam, 0.01, 0.9};
    specification_.training().rounds = 7;
    specification_.shards = {{sha256("one"), 1}, {sha256("two"), 1}};
    job_.status.job_id = "j";
    job_.rounds.resize(2);
    job_.rounds[0].round = 1;
    job_.rounds[0].__set_validation_error(0.25);
    job_.rounds[1].round = 2;
    job_.rounds[1].__set_validation_error(0.5);
    weights_ = make_blob(std::string(std::size_t{35} * sizeof(float), '\0'));
  }
  ~ModelOutputTest() override { std::filesystem::remove_all(directory_); }
  ModelOutputTest(const ModelOutputTest&) = delete;
  ModelOutputTest& operator=(const ModelOutputTest&) = delete;

  std::string path() const { return (directory_ / "m.safetensors").string(); }

  std::filesystem::path directory_;
  JobSpecification specification_;
  FollowedJob job_;
  Blob weights_;
};

TEST_F(ModelOutputTest, RecordsTrainingMetadata) {
  write_model(path(), specification_, job_, {weights_});
  const formats::ModelFile model = formats::decode_model(read_file(path(), 1 << 20), "m");
  EXPECT_EQ(formats::first_network(model).spec().topology, specification_.training().rule.topology);
  EXPECT_EQ(model.problem.standardization, specification_.training().rule.standardization);
  EXPECT_EQ(formats::parameters_of(model), *weights_.bytes);
  EXPECT_EQ(formats::first_network(model).activation(), ml::Activation::kTanh);
  const std::map<std::string, std::string> expected = {
      {"labels", R"(["0","1"])"},
      {"job", "j"},
      {"round", "2"},
      {"optimizer", "momentum"},
      {"hyperparameters",
       "optimizer momentum, eta 0.1, steps-per-round 5, batch-size 16, momentum 0.9, "
       "weight-decay 0, label-smoothing 0.1, schedule cosine, server-optimizer adam, "
       "server-eta 0.01, server-momentum 0.9, rounds 7, early-stop 0"},
      {"seed", "9"},
      {"data_sha256", sha256(sha256("one").hex() + sha256("two").hex()).hex()},
      {"validation_error", "0.5"},
  };
  EXPECT_EQ(model.metadata, expected);
}

TEST_F(ModelOutputTest, HoldsTheBestRoundOfAJobThatStopsEarly) {
  job_.status.best_round = 1;
  write_model(path(), specification_, job_, {weights_});
  const formats::ModelFile model = formats::decode_model(read_file(path(), 1 << 20), "m");
  EXPECT_EQ(model.metadata.at("round"), "1");
  EXPECT_EQ(model.metadata.at("validation_error"), "0.25");
}

TEST_F(ModelOutputTest, ExtensionSelectsFormat) {
  const std::string npz = (directory_ / "m.npz").string();
  write_model(npz, specification_, job_, {weights_});
  write_model(path(), specification_, job_, {weights_});
  const formats::ModelFile model = exchange::read_model_file(npz);
  EXPECT_EQ(formats::parameters_of(model), *weights_.bytes);
  EXPECT_EQ(model.metadata, exchange::read_model_file(path()).metadata);
  EXPECT_EQ(model.problem.standardization, specification_.training().rule.standardization);
  specification_.training().rule.standardization = {};
  const std::string onnx = (directory_ / "m.onnx").string();
  write_model(onnx, specification_, job_, {weights_});
  EXPECT_GT(std::filesystem::file_size(onnx), weights_.ref.bytes);
}

TEST_F(ModelOutputTest, ValidatesOutputPath) {
  check_model_output("");
  check_model_output(path());
  EXPECT_THROW(check_model_output((directory_ / "m").string()), Error);
  EXPECT_THROW(check_model_output("/nonexistent/m.npz"), Error);
}

TEST_F(ModelOutputTest, SavedModelSupportsWarmStart) {
  write_model(path(), specification_, job_, {weights_});
  ml::TrainingConfig rule = specification_.training().rule;
  engine::TrainingOptions options;
  options.init_from = path();
  const engine::WarmStart start(options);
  EXPECT_EQ(start.weights(rule).ref, weights_.ref);
  EXPECT_EQ(start.standardization(), rule.standardization);
  rule.precision = ml::Precision::kDouble;
  EXPECT_EQ(start.weights(rule).ref.bytes, 35 * sizeof(double));
  options.hidden = {4};
  EXPECT_THROW(engine::WarmStart{options}, Error);
}

}  // namespace
}  // namespace gradmill::client
