// Regression from training to prediction, with real processes.
#include <cmath>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "system/cluster.h"

namespace gradmill::system_test {
namespace {

using nlohmann::json;

/// Rows x, y, 100 + 3x - 2y, 0.001xy from the `first` point of a grid on.
std::string rows_of_plane(int first, int count) {
  std::ostringstream text;
  for (int n = first; n < first + count; ++n) {
    const double x = n % 37;
    const double y = n * 7 % 41;
    text << x << ',' << y << ',' << 100 + 3 * x - 2 * y << ',' << 0.001 * x * y << '\n';
  }
  return text.str();
}

class Regression : public testing::Test {
 protected:
  Regression() {
    directory_.write("train_1.txt", rows_of_plane(0, 400));
    directory_.write("train_2.txt", rows_of_plane(400, 300));
    directory_.write("validate_1.txt", rows_of_plane(700, 200));
  }

  [[nodiscard]] json train(std::vector<std::string> words) const {
    std::vector<std::string> all = {"job",
                                    "submit",
                                    "train",
                                    "--data",
                                    directory_.path(),
                                    "--model",
                                    "plane",
                                    "--preset",
                                    "fast",
                                    "--strategy",
                                    "rounds",
                                    "--validate-every",
                                    "4",
                                    "--objective",
                                    "squared-error",
                                    "--targets",
                                    "2"};
    all.insert(all.end(), words.begin(), words.end());
    return cluster_.ask(all);
  }

  ScratchDirectory directory_;
  Cluster cluster_;
};

TEST_F(Regression, PredictsWhatValidationMeasured) {
  const json job = train({"--output", directory_.path("plane.onnx")});
  const double error = job.at("validation_error").get<double>();
  EXPECT_LT(error, 5) << "for targets that range from 20 to 208, and from 0 to 1.4";
  EXPECT_EQ(train({}).at("parameters_sha256"), job.at("parameters_sha256"));
  EXPECT_GT(bytes_in(directory_.path("plane.onnx")).size(), 0);

  const std::string rows = directory_.path("validate_1.txt");
  const json said = cluster_.ask({"predict", "plane@1", "--file", rows, "--labelled"});
  EXPECT_NEAR(said.at("rmse").get<double>(), error, 1e-4 * error);
  ASSERT_EQ(said.at("predictions").size(), 200);
  EXPECT_EQ(said.at("predictions").at(0).at("values").size(), 2);

  directory_.write("rows.csv", "1,2\n3,4\n");
  const json direct = cluster_.ask({"predict", "plane@1", "--file", directory_.path("rows.csv")});
  const json by_job = cluster_.ask({"job",
                                    "submit",
                                    "predict",
                                    "--model",
                                    "plane@1",
                                    "--data",
                                    directory_.path("rows.csv"),
                                    "--output",
                                    directory_.path("said.txt")});
  EXPECT_EQ(by_job.at("rows"), 2);
  EXPECT_EQ(json::parse(bytes_in(directory_.path("said.txt"))), direct);
}

// Such a row does not measure the model. A classifier would count it as wrong.
TEST_F(Regression, LeavesOutValidationRowsThatAreTooLargeForTheModel) {
  const double without = train({}).at("validation_error").get<double>();
  directory_.write("validate_2.txt", "1,2,1e60,1\n3,4,1,-1e60\n");
  const json job = train({"--id", "odd"});
  EXPECT_EQ(job.at("validation_error").get<double>(), without);
  const Ended followed = cluster_.client({"job", "follow", "odd"});
  EXPECT_EQ(followed.code, 0);
  EXPECT_NE(followed.err.find("has the lowest validation error; validation rows skipped: 2; their "
                              "values are too large for the model\n"),
            std::string::npos)
      << followed.err;
  const auto rmse_of = [&](const std::string& version) {
    return cluster_.ask({"model", "show", version}).at("metrics").at("rmse");
  };
  EXPECT_EQ(rmse_of("plane@2"), rmse_of("plane@1"));
}

TEST_F(Regression, ReportsErrorsForTargetsOfAnyScale) {
  static_cast<void>(train({}));
  directory_.write("far.csv", "1,2,1e200,0\n3,4,0,-1e200\n");
  const json said =
      cluster_.ask({"predict", "plane", "--file", directory_.path("far.csv"), "--labelled"});
  EXPECT_NEAR(said.at("rmse").get<double>() / 1e200, std::sqrt(0.5), 1e-12);
}

TEST_F(Regression, RejectsClassificationOptions) {
  static_cast<void>(train({}));
  const auto refusal = [&](const std::vector<std::string>& words) {
    const Ended ended = cluster_.client(words);
    EXPECT_EQ(ended.code, 2);
    return ended.err;
  };
  EXPECT_EQ(refusal({"job",
                     "submit",
                     "predict",
                     "--model",
                     "plane",
                     "--data",
                     directory_.path("validate_1.txt"),
                     "--labelled"}),
            "gradmill: a prediction job can only evaluate classifiers; for regression, use "
            "gradmill predict --labelled\n");
  EXPECT_EQ(refusal({"job",
                     "submit",
                     "train",
                     "--data",
                     directory_.path(),
                     "--preset",
                     "fast",
                     "--strategy",
                     "rounds",
                     "--validate-every",
                     "4",
                     "--objective",
                     "squared-error",
                     "--label-smoothing",
                     "0.1"}),
            "gradmill: --label-smoothing: applies only to classification; omit it, or use --task "
            "classification\n");
}

}  // namespace
}  // namespace gradmill::system_test
