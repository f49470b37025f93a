// Prediction jobs return each row once and in order, despite crashes.

#include <signal.h>

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "support/paths.h"
#include "system/cluster.h"
#include "system/resource_base.h"

namespace gradmill::system_test {
namespace {

using nlohmann::json;
using std::chrono::seconds;

std::uint64_t lines_of(const std::string& text) {
  return static_cast<std::uint64_t>(std::count(text.begin(), text.end(), '\n'));
}

/// Returns the text output of a classifier's predictions without its header line.
std::string without_header(const std::string& text) {
  EXPECT_TRUE(text.starts_with("class label probability\n"));
  return text.substr(text.find('\n') + 1);
}

/// Nodes, and a coordinator that has trained and registered a model of the letters.
class PredictionJobs : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(cluster_.train(short_job()).code, 0);
    const std::string letters = bytes_in(source_path("data/letters/validate_letters.txt")) + '\n';
    std::string many;
    for (int copy = 0; copy < 20; ++copy) {
      many += letters;
    }
    directory_.write("letters.csv", letters);
    directory_.write("many.csv", many);
    ASSERT_TRUE(eventually([&] { return predict("letters.csv").code == 0; }));
    expected_ = predict("letters.csv").out;
    for (int copy = 0; copy < 20; ++copy) {
      expected_many_ += copy == 0 ? expected_ : without_header(expected_);
    }
  }

  Ended predict(const std::string& file) const {
    return cluster_.client({"predict", "letters", "--labelled", "--file", directory_.path(file)});
  }
  std::vector<std::string> words(const std::string& id,
                                 const std::string& file,
                                 const std::vector<std::string>& more) const {
    return with({"job",
                 "submit",
                 "predict",
                 "--model",
                 "letters",
                 "--labelled",
                 "--data",
                 directory_.path(file),
                 "--id",
                 id},
                more);
  }
  /// Submits a job with thousands of small batches, or fewer in slow builds.
  void start_long(const std::string& id) const {
    const Ended ended = cluster_.client(
        words(id, "many.csv", {"--batch-size", kSanitized ? "20" : "5", "--no-wait"}));
    ASSERT_EQ(ended.code, 0) << ended.err;
    ASSERT_EQ(ended.out, id + '\n');
  }
  json show(const std::string& id) const { return cluster_.ask({"job", "show", id}); }
  /// Waits until some rows are done.
  bool has_begun(const std::string& id) const {
    return eventually([&] { return show(id).at("rows_done") > 0; });
  }
  /// A client that streams the predictions of a job.
  std::vector<std::string> streaming(const std::string& id) const {
    return command(
        "client",
        {"job", "output", id, "--coordinator", "127.0.0.1:" + std::to_string(cluster_.port())});
  }

  const ScratchDirectory directory_;
  Cluster cluster_;
  std::string expected_;       // The predictions for letters.csv.
  std::string expected_many_;  // The predictions for many.csv.
};

TEST(SmallModelCache, DoesNotCountAgainstItsNode) {
  Cluster::Options options;
  options.load = {"0"};
  options.node_options = {"--model-cache-bytes", "1000"};
  const Cluster cluster(options);
  ASSERT_EQ(cluster.train(short_job()).code, 0);
  ASSERT_EQ(cluster
                .client({"job",
                         "submit",
                         "predict",
                         "--model",
                         "letters",
                         "--data",
                         kValidation,
                         "--no-wait"})
                .code,
            0);
  std::string log;
  ASSERT_TRUE(eventually([&] {
    log = cluster.client({"job", "logs", "latest", "--format", "json"}).out;
    return log.find("the node's limit is 1000") != std::string::npos;
  }));
  EXPECT_NE(log.find("too_large"), std::string::npos) << log;
  EXPECT_EQ(log.find("node_error"), std::string::npos) << log;
}

TEST_F(PredictionJobs, MatchOnlinePredictions) {
  const std::string output = directory_.path("predictions.txt");
  const Ended ended =
      cluster_.client(words("j", "letters.csv", {"--batch-size", "100", "--output", output}));
  ASSERT_EQ(ended.code, 0) << ended.err;
  EXPECT_NE(ended.out.find(" rows predicted in "), std::string::npos) << ended.out;
  EXPECT_NE(ended.out.find(", accuracy 0."), std::string::npos) << ended.out;
  EXPECT_EQ(bytes_in(output), expected_);
  EXPECT_EQ(cluster_.client({"job", "output", "j"}).out, expected_);
  const Ended asked = cluster_.client({"predict",
                                       "letters",
                                       "--labelled",
                                       "--file",
                                       directory_.path("letters.csv"),
                                       "--format",
                                       "json"});
  nlohmann::json responses = nlohmann::json::parse(asked.out);
  EXPECT_TRUE(responses.at("metrics").contains("log_loss"));
  responses["metrics"] = {
      {"accuracy", responses.at("accuracy")}};  // A job computes no other metrics.
  EXPECT_EQ(cluster_.ask({"job", "output", "latest"}), responses);
}

TEST_F(PredictionJobs, AreListedAndShownByTheirRows) {
  ASSERT_EQ(cluster_.client(words("j", "letters.csv", {"--batch-size", "100"})).code, 0);
  const std::uint64_t rows = lines_of(without_header(expected_));
  for (const json& job :
       {cluster_.ask({"job", "list"})[0], show("j"), cluster_.ask({"job", "follow", "j"})}) {
    EXPECT_EQ(job.at("kind"), "prediction");
    EXPECT_EQ(job.at("state"), "succeeded");
    EXPECT_EQ(job.at("rows"), rows);
    EXPECT_EQ(job.at("rows_done"), rows);
    EXPECT_EQ(job.at("batch_size"), 100);
    EXPECT_EQ(job.at("model"), "letters");
    EXPECT_EQ(job.at("version"), 1);
    EXPECT_EQ(job.at("accuracy").get<double>(),
              static_cast<double>(rows - job.at("misclassified").get<std::uint64_t>()) /
                  static_cast<double>(rows));
  }
  EXPECT_EQ(cluster_.ask({"job", "list"})[1].at("kind"), "training");
}

TEST_F(PredictionJobs, StreamWhileTheyRunAndOutliveANode) {
  start_long("j");
  Process stream(streaming("j"));
  ASSERT_TRUE(has_begun("j"));
  EXPECT_TRUE(eventually([&] { return lines_of(stream.out()) > 1; }));
  cluster_.node(0).signal(SIGKILL);
  EXPECT_EQ(stream.wait(seconds(60)), 0) << stream.err();
  EXPECT_TRUE(stream.out() == expected_many_);
}

TEST_F(PredictionJobs, OutliveTheCoordinator) {
  start_long("j");
  Process stream(streaming("j"));
  ASSERT_TRUE(eventually([&] { return lines_of(stream.out()) > 1; }));
  cluster_.kill_coordinator();
  cluster_.restart_coordinator();
  EXPECT_EQ(stream.wait(seconds(60)), 0) << stream.err();
  EXPECT_TRUE(stream.out() == expected_many_);
  EXPECT_TRUE(cluster_.client({"job", "output", "j"}).out == expected_many_);
}

TEST_F(PredictionJobs, ReportOverflowPerRow) {
  // Initial weights are too small to overflow on any row.
  ASSERT_EQ(cluster_.train({letters_directory(), "3", "75", "24", "0.0001"}).code, 0);
  ASSERT_EQ(cluster_.client({"model", "promote", "letters@2", "--force"}).code, 0);
  expected_ = predict("letters.csv").out;
  std::string huge;
  for (int column = 0; column < 16; ++column) {
    huge += column % 2 == 0 ? "3.4028235e+38," : "-3.4028235e+38,";
  }
  directory_.write("odd.csv",
                   bytes_in(directory_.path("letters.csv")) + huge + "1\n" +
                       bytes_in(directory_.path("letters.csv")));
  const std::string expected = expected_ +
                               "error: the values of the row are too large for the model\n" +
                               without_header(expected_);
  const Ended asked = predict("odd.csv");
  EXPECT_EQ(asked.code, 0);
  EXPECT_TRUE(asked.out == expected);
  EXPECT_NE(asked.err.find("rows without a prediction: 1 of "), std::string::npos) << asked.err;
  ASSERT_EQ(cluster_.client(words("j", "odd.csv", {})).code, 0);
  const std::uint64_t wrong = show("j").at("misclassified");
  EXPECT_EQ(wrong % 2, 0U) << "the rows around it are there twice, and it is not scored";
  cluster_.kill_coordinator();
  cluster_.restart_coordinator();
  const Ended output = cluster_.client({"job", "output", "j"});
  EXPECT_EQ(output.code, 0);
  EXPECT_TRUE(output.out == expected);
  EXPECT_NE(output.err.find("rows without a prediction: 1 of "), std::string::npos) << output.err;
  const json all = cluster_.ask({"job", "output", "j"});
  EXPECT_TRUE(all.at("predictions").at(lines_of(without_header(expected_))).contains("error"));
}

TEST_F(PredictionJobs, LeaveRowsWithoutALabelOutOfTheAccuracy) {
  const std::string bare = "1,2,3,4,5,6,7,8,1,2,3,4,5,6,7,8,?\n";
  directory_.write("some.csv", bare + bytes_in(directory_.path("letters.csv")) + bare + bare);
  const double accuracy =
      cluster_.ask({"predict", "letters", "--labelled", "--file", directory_.path("some.csv")})
          .at("accuracy");
  const Ended ended = cluster_.client(words("j", "some.csv", {"--batch-size", "100"}));
  EXPECT_NE(ended.err.find("rows without a label: 3 of "), std::string::npos) << ended.err;
  EXPECT_EQ(ended.err.find("does not know"), std::string::npos) << ended.err;
  EXPECT_NEAR(show("j").at("accuracy").get<double>(), accuracy, 1e-12);

  directory_.write("none.csv", bare + bare);
  EXPECT_EQ(cluster_.client(words("none", "none.csv", {})).code, 0);
  EXPECT_TRUE(show("none").at("accuracy").is_null());

  cluster_.kill_coordinator();
  cluster_.restart_coordinator();
  EXPECT_NEAR(show("j").at("accuracy").get<double>(), accuracy, 1e-12);
  EXPECT_EQ(lines_of(cluster_.client({"job", "output", "j"}).out), lines_of(expected_) + 3);
}

TEST_F(PredictionJobs, ReportMissingNumbersPerRow) {
  const std::string letters = bytes_in(directory_.path("letters.csv"));
  std::string odd;
  std::string errors;
  const char* const missing = "no value; the model expects numbers\n";
  for (const auto& [end, error] :
       {std::pair(",1\n", missing),
        std::pair("NA,2\n", missing),
        std::pair("many,3\n", "'many'; the model expects numbers\n"),
        std::pair("1e60,4\n", "'1e+60'; the model expects numbers up to 3.4e38\n"),
        std::pair("?,?\n", missing)}) {
    odd += std::string("1,2,3,4,5,6,7,8,1,2,3,4,5,6,7,") + end;
    errors += std::string("error: column '16' has ") + error;
  }
  directory_.write("odd.csv", letters + odd + letters);
  const std::string model = directory_.path("m.safetensors");
  ASSERT_EQ(cluster_.client({"model", "export", "letters", "--output", model}).code, 0);
  ASSERT_EQ(cluster_.client(words("j", "odd.csv", {"--batch-size", "3"})).code, 0);
  cluster_.kill_coordinator();
  cluster_.restart_coordinator();
  ASSERT_TRUE(eventually([&] { return predict("letters.csv").code == 0; }));
  for (const Ended& ended : {predict("odd.csv"), cluster_.client({"job", "output", "j"})}) {
    EXPECT_EQ(ended.code, 0);
    EXPECT_TRUE(ended.out == expected_ + errors + without_header(expected_));
    EXPECT_NE(ended.err.find("rows without a prediction: 5 of "), std::string::npos) << ended.err;
  }
  const json there = cluster_.ask({"predict", "letters", "--labelled", directory_.path("odd.csv")});
  const json here = cluster_.ask({"predict", model, "--labelled", directory_.path("odd.csv")});
  EXPECT_TRUE(here.at("predictions").at(lines_of(without_header(expected_))).contains("error"));
  EXPECT_EQ(here.at("metrics"), there.at("metrics"));
  EXPECT_NEAR(show("j").at("accuracy").get<double>(), here.at("accuracy").get<double>(), 1e-12);
}

TEST_F(PredictionJobs, ArePausedChangedAndResumed) {
  start_long("j");
  ASSERT_TRUE(has_begun("j"));
  ASSERT_EQ(cluster_.client({"job", "pause", "j"}).code, 0);
  const std::uint64_t done = show("j").at("rows_done");
  EXPECT_LT(done, lines_of(without_header(expected_many_)));
  ASSERT_EQ(cluster_.client({"job", "set", "j", "--batch-size", "777"}).code, 0);
  EXPECT_EQ(show("j").at("batch_size"), 777);
  EXPECT_EQ(show("j").at("rows_done"), done);
  ASSERT_EQ(cluster_.client({"job", "resume", "j"}).code, 0);
  EXPECT_EQ(cluster_.client({"job", "follow", "j"}).code, 0);
  EXPECT_TRUE(cluster_.client({"job", "output", "j"}).out == expected_many_);
}

TEST_F(PredictionJobs, ChangeTheirBatchesWhileTheyRun) {
  start_long("j");
  ASSERT_TRUE(has_begun("j"));
  ASSERT_EQ(cluster_.client({"job", "set", "j", "--batch-size", "300"}).code, 0);
  EXPECT_EQ(cluster_.client({"job", "follow", "j"}).code, 0);
  EXPECT_TRUE(cluster_.client({"job", "output", "j"}).out == expected_many_);
  const Ended late = cluster_.client({"job", "set", "j", "--batch-size", "5"});
  EXPECT_EQ(late.code, 2);
  EXPECT_NE(late.err.find("job j has already ended"), std::string::npos) << late.err;
}

TEST_F(PredictionJobs, AreIdempotentAfterAPromotion) {
  ASSERT_EQ(cluster_.client(words("j", "letters.csv", {})).code, 0);
  ASSERT_EQ(cluster_.train(with(short_job(), {"--seed", "99"})).code, 0);
  ASSERT_EQ(cluster_.client({"model", "promote", "letters@2", "--force"}).code, 0);
  const Ended again =
      cluster_.client(words("j", "letters.csv", {"--output", directory_.path("p")}));
  EXPECT_EQ(again.code, 0) << again.err;
  EXPECT_NE(again.err.find("job j already exists and used letters@1"), std::string::npos);
  EXPECT_EQ(bytes_in(directory_.path("p")), expected_);

  ASSERT_EQ(cluster_.client({"model", "delete", "letters@1"}).code, 0);
  EXPECT_NE(
      cluster_.client(words("j", "letters.csv", {})).err.find("job output j, or use another --id"),
      std::string::npos);
}

TEST_F(PredictionJobs, RunSideBySide) {
  start_long("one");
  start_long("two");
  EXPECT_TRUE(has_begun("two"));
  for (const char* const id : {"one", "two"}) {
    EXPECT_EQ(cluster_.client({"job", "follow", id}).code, 0);
    EXPECT_TRUE(cluster_.client({"job", "output", id}).out == expected_many_) << id;
  }
}

TEST_F(PredictionJobs, ReturnPartialResultsWhenCancelled) {
  start_long("j");
  ASSERT_TRUE(has_begun("j"));
  ASSERT_EQ(cluster_.client({"job", "cancel", "j"}).code, 0);
  const Ended ended = cluster_.client({"job", "output", "j"});
  EXPECT_EQ(ended.code, 3);
  EXPECT_TRUE(expected_many_.starts_with(ended.out));
  EXPECT_EQ(lines_of(without_header(ended.out)), show("j").at("rows_done"));
  EXPECT_EQ(lines_of(ended.err), 1U) << ended.err;
  EXPECT_NE(ended.err.find("job j cancelled after "), std::string::npos) << ended.err;
}

TEST_F(PredictionJobs, ReportInvalidInput) {
  directory_.write("narrow.csv", "1,2,3\n");
  directory_.write("nan.csv", "nan,8,3,5,1,8,13,0,6,6,10,8,0,8,0,8,1\n");
  directory_.write("empty.csv", "");
  struct Case {
    std::vector<std::string> words;
    int code;
    std::string message;
  };
  const auto model = [&](const std::string& name) {
    return std::vector<std::string>{
        "job", "submit", "predict", "--model", name, "--data", directory_.path("letters.csv")};
  };
  const std::vector<Case> cases = {
      {model("digits"), 6, "no such model 'digits'"},
      {model("letters@9"), 6, "has no version 9; available: 1"},
      {model("letters@nobody"), 6, "nobody"},
      {words("x", "narrow.csv", {}), 2, "narrow.csv: has 3 columns"},
      {words("x", "nan.csv", {}), 2, "column '1' has no value"},
      {words("x", "empty.csv", {}), 2, "is empty"},
      {words("x", "none.csv", {}), 2, "none.csv"},
      {words("x", "letters.csv", {"--batch-size", "0"}), 2, "--batch-size"},
      {words("x", "letters.csv", {"--batch-size", "1000000"}), 2, "at most 262144"},
      {words("x", "letters.csv", {"--output", "m.safetensors"}), 2, "m.safetensors"},
      {{"job", "set", "latest", "--batch-size", "5"}, 2, "trains a model"}};
  for (const Case& test_case : cases) {
    const Ended result = cluster_.client(test_case.words);
    EXPECT_EQ(result.code, test_case.code) << result.err;
    EXPECT_EQ(result.out, "");
    EXPECT_EQ(lines_of(result.err), 1U) << result.err;
    EXPECT_NE(result.err.find(test_case.message), std::string::npos) << result.err;
  }
}

}  // namespace
}  // namespace gradmill::system_test
