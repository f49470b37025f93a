// Online predictions with real processes, including node crashes.

#include <signal.h>

#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

using nlohmann::json;
using std::chrono::seconds;

/// Nodes, and a coordinator that has trained and registered a model of the letters.
class Predictions : public testing::Test {
 protected:
  void SetUp() override {
    const Ended trained = cluster_.train(short_job());
    ASSERT_EQ(trained.code, 0) << trained.err;
    error_ = json::parse(trained.out).at("validation_error").get<double>();
    ASSERT_TRUE(eventually(
        [&] { return cluster_.client({"predict", "letters", "--row", kRow}).code == 0; }));
  }

  static constexpr const char* kRow = "2,8,3,5,1,8,13,0,6,6,10,8,0,8,0,8";

  Ended predict(std::vector<std::string> words) const {
    words.insert(words.begin(), {"predict", "letters"});
    return cluster_.client(words);
  }

  Cluster cluster_;
  double error_ = 1;  // Of the validation rows.
};

TEST_F(Predictions, MatchValidation) {
  const Ended result = predict({"--file", kValidation, "--labelled", "--format", "json"});
  ASSERT_EQ(result.code, 0) << result.err;
  const json answer = json::parse(result.out);
  EXPECT_EQ(answer.at("model"), "letters");
  EXPECT_EQ(answer.at("version"), 1);
  const json& predictions = answer.at("predictions");
  std::ifstream rows(kValidation);
  std::size_t row = 0;
  std::size_t wrong = 0;
  for (std::string line; std::getline(rows, line); ++row) {
    const json& prediction = predictions.at(row);
    const std::string label = line.substr(line.rfind(',') + 1);
    EXPECT_EQ(prediction.at("label"), std::to_string(prediction.at("class").get<int>()));
    EXPECT_GT(prediction.at("probability").get<double>(), 1.0 / 27);
    EXPECT_LE(prediction.at("probability").get<double>(), 1.0);
    wrong += prediction.at("label") != label ? 1U : 0U;
  }
  EXPECT_EQ(predictions.size(), row);
  EXPECT_EQ(static_cast<double>(wrong) / static_cast<double>(row), error_);
}

TEST_F(Predictions, AreBitIdenticalForAnExportedModel) {
  const ScratchDirectory directory;
  const std::string model = directory.path("letters.safetensors");
  ASSERT_EQ(cluster_.client({"model", "export", "letters", "--output", model}).code, 0);
  const auto predictions_of = [&](const std::string& name) {
    return cluster_.ask({"predict", name, "--labelled", kValidation}).at("predictions");
  };
  const json of_nodes = predictions_of("letters");
  const json of_file = predictions_of(model);
  ASSERT_EQ(of_file.size(), of_nodes.size());
  std::size_t different = 0;
  for (std::size_t row = 0; row < of_nodes.size(); ++row) {
    for (const char* const key : {"class", "probability"}) {
      different += of_file[row].at(key) == of_nodes[row].at(key) ? 0U : 1U;
    }
  }
  EXPECT_EQ(different, 0U);
}

TEST_F(Predictions, SurviveANodeCrash) {
  const std::string expected = predict({"--file", kValidation, "--labelled"}).out;
  std::vector<std::unique_ptr<Process>> clients;
  for (int n = 0; n < 4; ++n) {
    std::vector<std::string> words = {"predict",
                                      "letters",
                                      "--file",
                                      kValidation,
                                      "--labelled",
                                      "--coordinator",
                                      "127.0.0.1:" + std::to_string(cluster_.port())};
    clients.push_back(std::make_unique<Process>(command("client", words)));
    if (n == 1) {
      cluster_.node(0).signal(SIGKILL);
    }
  }
  for (const auto& client : clients) {
    EXPECT_EQ(client->wait(seconds(30)), 0) << client->err();
    EXPECT_EQ(client->out(), expected);
  }
}

// A file is sent in chunks, which are queued with the chunks of other clients.
TEST(WidePredictions, AreIdenticalForConcurrentClients) {
  constexpr int kFeatures = 784;
  const auto rows = [](int count, const std::string& end) {
    std::string text;
    for (int row = 0; row < count; ++row) {
      text += "0.5";
      for (int k = 1; k < kFeatures; ++k) {
        text += k % 7 == row % 7 ? ",1" : ",0";
      }
      text += end.empty() ? "\n" : ',' + std::to_string(row % 7) + end;
    }
    return text;
  };
  const ScratchDirectory directory;
  directory.write("train_1.txt", rows(70, "\n"));
  directory.write("validate_1.txt", rows(14, "\n"));
  Cluster::Options options;
  options.load = {"0"};
  Cluster cluster(options);
  const Ended trained = cluster.client({"job",
                                        "submit",
                                        "train",
                                        "--data",
                                        directory.path(),
                                        "--model",
                                        "wide",
                                        "--rounds",
                                        "1",
                                        "--epochs",
                                        "1",
                                        "--hidden",
                                        "8",
                                        "--learning-rate",
                                        "0.01"});
  ASSERT_EQ(trained.code, 0) << trained.err;
  directory.write("rows.csv", rows(2700, ""));
  const std::vector<std::string> words = {
      "predict", "wide@1", "--file", directory.path("rows.csv")};
  const Ended alone = cluster.client(words);
  ASSERT_EQ(alone.code, 0) << alone.err;
  std::vector<std::unique_ptr<Process>> clients;
  for (int n = 0; n < 8; ++n) {
    clients.push_back(std::make_unique<Process>(command(
        "client", with(words, {"--coordinator", "127.0.0.1:" + std::to_string(cluster.port())}))));
  }
  for (const auto& client : clients) {
    EXPECT_EQ(client->wait(seconds(60)), 0) << client->err();
    EXPECT_TRUE(client->out() == alone.out);
  }
}

TEST_F(Predictions, ReportInvalidInput) {
  const ScratchDirectory directory;
  struct Case {
    std::vector<std::string> words;
    int code;
    std::string message;
  };
  const std::vector<Case> cases = {
      {{"letters", "--row", "1,2,3"}, 2, "--row: has 3 columns"},
      {{"letters", "--row", "nan" + std::string(kRow).substr(1)}, 2, "column '1' has no value"},
      {{"letters", "--file", directory.path("none.csv")}, 2, "none.csv"},
      {{"digits", "--row", kRow}, 6, "no such model 'digits'"},
      {{"letters@9", "--row", kRow}, 6, "the model 'letters' has no version 9"}};
  for (const Case& test_case : cases) {
    std::vector<std::string> words = {"predict"};
    words.insert(words.end(), test_case.words.begin(), test_case.words.end());
    const Ended result = cluster_.client(words);
    EXPECT_EQ(result.code, test_case.code) << result.err;
    EXPECT_EQ(result.out, "");
    EXPECT_NE(result.err.find(test_case.message), std::string::npos) << result.err;
  }
}

}  // namespace
}  // namespace gradmill::system_test
