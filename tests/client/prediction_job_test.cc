#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <limits>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/durable_file.h"
#include "base/program/exit_code.h"
#include "client/commands/commands.h"
#include "client/fake_coordinator.h"
#include "model/formats/shard_blob.h"

namespace gradmill::client {
namespace {

JobPredictions predicted(const std::vector<std::uint16_t>& classes, bool ended) {
  JobPredictions update;
  update.rows = static_cast<std::uint32_t>(classes.size());
  update.ended = ended;
  for (const std::uint16_t index : classes) {
    const float half = 0.5;
    update.predictions.classes.append(reinterpret_cast<const char*>(&index), sizeof index);
    update.predictions.values.append(reinterpret_cast<const char*>(&half), sizeof half);
  }
  return update;
}

class PredictionJobTest : public testing::Test {
 protected:
  PredictionJobTest() {
    link_.served = {.model = "letters",
                    .version = 3,
                    .file = {sha256("file"), 4},
                    .features = 2,
                    .labels = {"A", "B", "C"}};
    link_.details.status = ended(wire::JobState::SUCCEEDED, 3);
    link_.details.specification.plan =
        PredictionPlan{.model = link_.served, .batch_rows = 10, .labelled = true};
    link_.responses = {link_.details.status};
  }
  ~PredictionJobTest() override {
    std::remove(data_.c_str());
    std::remove(output_.c_str());
  }
  PredictionJobTest(const PredictionJobTest&) = delete;
  PredictionJobTest& operator=(const PredictionJobTest&) = delete;

  static wire::JobStatus ended(wire::JobState::type state, std::int64_t done) {
    wire::JobStatus status;
    status.job_id = "j";
    status.kind = "prediction";
    status.revision = 1;
    status.state = state;
    status.message = state == wire::JobState::SUCCEEDED ? "" : "why not";
    status.submitted = 1000;
    status.ended = 3500;
    status.__set_seconds(2.5);
    wire::PredictionStatus rows;
    rows.rows = 3;
    rows.rows_done = done;
    rows.__set_misclassified(1);
    rows.__set_accuracy(2.0 / 3);
    rows.batch_size = 10;
    rows.model = "letters";
    rows.version = 3;
    status.__set_prediction(rows);
    return status;
  }

  int run(std::vector<std::string> words) {
    out_.str("");
    err_.str("");
    link_.calls.clear();
    words.insert(words.end(), {"--coordinator", "h:1"});
    return client::run(parse_request(words).value(), link_.client(), {out_, err_, 0, interrupted_});
  }
  int submit(const std::vector<std::string>& more) {
    std::vector<std::string> words = {
        "job", "submit", "predict", "--model", "letters", "--id", "j", "--data", data_};
    words.insert(words.end(), more.begin(), more.end());
    return run(words);
  }
  template <class Run>
  std::pair<ErrorCode, std::string> failure(const Run& run) {
    try {
      static_cast<void>(run());
    } catch (const Error& error) {
      return {error.code(), error.what()};
    }
    return {ErrorCode::kCancelled, "no error"};
  }
  void write_rows(const std::string& text) const {
    const std::array<std::string_view, 1> parts = {text};
    write_file_durably(data_, parts);
  }
  ml::Shard shard(std::size_t n) {
    return formats::decode_shard(*link_.blobs.at(link_.specification.shards.at(n).digest).bytes);
  }
  nlohmann::json json() const { return nlohmann::json::parse(out_.str()); }

  FakeCoordinator link_;
  std::ostringstream out_;
  std::ostringstream err_;
  std::atomic<bool> interrupted_ = false;
  const std::string name_ = testing::TempDir() + "prediction_job_" + std::to_string(::getpid());
  const std::string data_ = name_ + ".csv";
  const std::string output_ = name_ + ".txt";
};

TEST_F(PredictionJobTest, SubmitsRowsWithTheirLabelsAndShowsTheAccuracy) {
  write_rows("1,2,B\n3,4,Z\n5,6,A\n");
  EXPECT_EQ(submit({"--labelled", "--batch-size", "2", "--priority", "4"}), 0);
  EXPECT_EQ(link_.calls, (std::vector<std::string>{"job j", "served model letters"}));
  EXPECT_EQ(out_.str(), "3 rows predicted in 2.50 s, accuracy 0.666667\n");
  EXPECT_TRUE(err_.str().starts_with("warning: rows with a label unknown to letters@3: 1 of 3"))
      << err_.str();
  EXPECT_EQ(link_.submitted_id, "j");
  EXPECT_EQ(link_.submit_options.priority.level, 4);
  EXPECT_EQ(link_.submit_options.model, "letters");
  const PredictionPlan& plan = *link_.specification.prediction();
  EXPECT_EQ(plan.model.version, 3U);
  EXPECT_EQ(plan.model.file, link_.served.file);
  EXPECT_EQ(plan.batch_rows, 2U);
  EXPECT_TRUE(plan.labelled);
  EXPECT_EQ(link_.specification.shards.size(), 1U);
  EXPECT_EQ(shard(0).labels, (std::vector<std::uint16_t>{1, 3, 0}));
}

TEST_F(PredictionJobTest, ShardsLargeFileAtBatchBoundaries) {
  constexpr std::size_t kRows = 1'200'000;
  std::string text;
  for (std::size_t row = 0; row < kRows; ++row) {
    text += row % 2 == 0 ? "1,2\n" : "0.5,0\n";
  }
  write_rows(text);
  EXPECT_EQ(submit({"--batch-size", "1000", "--no-wait"}), 0);
  EXPECT_EQ(out_.str(), "j\n");
  std::size_t rows = 0;
  for (std::size_t n = 0; n < link_.specification.shards.size(); ++n) {
    const ml::Shard part = shard(n);
    EXPECT_EQ(part.rows % 1000, 0U);
    EXPECT_LE(std::get<std::vector<float>>(part.values).size() * sizeof(float), 4U << 20U);
    EXPECT_EQ(part.classes, 1U) << "no labels, all 0";
    rows += part.rows;
  }
  EXPECT_EQ(rows, kRows);
  EXPECT_EQ(link_.specification.shards.size(), 3U);
  EXPECT_EQ(link_.blobs.size(), 2U) << "equal shards are one blob";
}

TEST_F(PredictionJobTest, DefaultBatchSizeIsCappedByTaskSize) {
  write_rows("1,2\n");
  EXPECT_EQ(submit({}), 0);
  EXPECT_EQ(link_.specification.prediction()->batch_rows, 4096U);
  link_.served.features = 2000;
  std::string wide = "0.5";
  for (int n = 1; n < 2000; ++n) {
    wide += ",1";
  }
  write_rows(wide + "\n");
  EXPECT_EQ(submit({}), 0);
  EXPECT_EQ(link_.specification.prediction()->batch_rows, 524U);
  EXPECT_EQ(failure([&] { return submit({"--batch-size", "525"}); }),
            std::pair(ErrorCode::kInvalidInput,
                      std::string("--batch-size: 525 rows of 2000 features are too many; at most "
                                  "524 fit in a task")));
}

TEST_F(PredictionJobTest, InputErrorsNameTheCause) {
  const std::vector<std::pair<std::string, std::string>> wrong = {
      {"1,nan\n", ": no row is usable: column '2' has no value; the model expects numbers"},
      {"", ": is empty"}};
  for (const auto& [text, message] : wrong) {
    write_rows(text);
    EXPECT_EQ(failure([&] { return submit({}); }),
              std::pair(ErrorCode::kInvalidInput, data_ + message));
  }
  EXPECT_EQ(link_.submits, 0);
}

TEST_F(PredictionJobTest, SubmitSavesThePredictions) {
  write_rows("1,2\n1,2\n1,2\n");
  link_.predicted = {predicted({0, 1, 2}, true)};
  EXPECT_EQ(submit({"--output", output_}), 0);
  EXPECT_EQ(read_file(output_, 1000), "class label probability\n0 A 0.5\n1 B 0.5\n2 C 0.5\n");
  EXPECT_EQ(out_.str(), "3 rows predicted in 2.50 s, accuracy 0.666667\n");
}

TEST_F(PredictionJobTest, AJobThatFailsWritesNoFile) {
  write_rows("1,2\n");
  link_.responses = {ended(wire::JobState::FAILED, 1)};
  EXPECT_EQ(submit({"--output", output_}), program::kJobFailed);
  EXPECT_NE(err_.str().find("gradmill: job j failed: why not\n"), std::string::npos) << err_.str();
  EXPECT_NE(err_.str().find(output_ + " was not written"), std::string::npos) << err_.str();
  EXPECT_THROW(static_cast<void>(read_file(output_, 1000)), Error);
}

TEST_F(PredictionJobTest, OutputStreamsHeaderAndOneLinePerRow) {
  link_.details.status.waits_for_nodes = true;
  link_.details.status.notice = "no node";
  link_.predicted = {predicted({0, 2}, false), predicted({}, false), predicted({1}, true)};
  EXPECT_EQ(run({"job", "output", "j"}), 0);
  EXPECT_EQ(out_.str(), "class label probability\n0 A 0.5\n2 C 0.5\n1 B 0.5\n");
  EXPECT_EQ(link_.calls,
            (std::vector<std::string>{"job j",
                                      "predictions j 0 65536 1000",
                                      "predictions j 2 65536 1000",
                                      "job j",
                                      "predictions j 2 65536 1000",
                                      "job j"}));
  EXPECT_EQ(err_.str(), "gradmill: job j: no node\naccuracy 0.666667\n");
}

TEST_F(PredictionJobTest, JsonOutputMatchesPredictCommand) {
  link_.predicted = {predicted({0, 2, 1}, true)};
  EXPECT_EQ(run({"job", "output", "j", "--format", "json"}), 0);
  EXPECT_EQ(json().at("model"), "letters");
  EXPECT_EQ(json().at("version"), 3);
  EXPECT_EQ(json().at("predictions").size(), 3U);
  EXPECT_EQ(json().at("accuracy"), 2.0 / 3);
  EXPECT_EQ(json().at("predictions")[1],
            (nlohmann::json{{"class", 2}, {"label", "C"}, {"probability", 0.5}}));
}

TEST_F(PredictionJobTest, PrintsErrorInPlaceOfFailedRow) {
  JobPredictions update = predicted({0, 2, 1}, true);
  const float none = std::numeric_limits<float>::quiet_NaN();
  std::memcpy(update.predictions.values.data() + sizeof none, &none, sizeof none);
  link_.predicted = {update};
  const std::string notice =
      "warning: rows without a prediction: 1 of 3, first at row 2: the values of the row are too "
      "large for the model\n";
  EXPECT_EQ(run({"job", "output", "j"}), 0);
  EXPECT_EQ(out_.str(),
            "class label probability\n0 A 0.5\nerror: the values of the row are too large for the "
            "model\n1 B 0.5\n");
  EXPECT_EQ(err_.str(), notice + "accuracy 0.666667\n");
  EXPECT_EQ(run({"job", "output", "j", "--output", output_, "--format", "json"}), 0);
  EXPECT_EQ(json().at("errors"), 1);
  EXPECT_EQ(err_.str(), notice);
  EXPECT_EQ(nlohmann::json::parse(read_file(output_, 1000)).at("predictions")[1],
            (nlohmann::json{{"error", "the values of the row are too large for the model"}}));
}

TEST_F(PredictionJobTest, OutputGoesToAFileOnceItIsComplete) {
  link_.predicted = {predicted({0, 2, 1}, true)};
  EXPECT_EQ(run({"job", "output", "j", "--output", output_}), 0);
  EXPECT_EQ(read_file(output_, 1000), "class label probability\n0 A 0.5\n2 C 0.5\n1 B 0.5\n");
  EXPECT_EQ(out_.str(), "3 predictions saved to " + output_ + ", accuracy 0.666667\n");
  EXPECT_EQ(link_.receipts, 1);
}

TEST_F(PredictionJobTest, OutputReportsIncompleteJob) {
  link_.details.status = ended(wire::JobState::CANCELLED, 1);
  link_.predicted = {predicted({2}, true)};
  EXPECT_EQ(run({"job", "output", "j"}), program::kCancelled);
  EXPECT_EQ(out_.str(), "class label probability\n2 C 0.5\n");
  EXPECT_EQ(err_.str(), "gradmill: job j cancelled after 1 of 3 rows: why not\n");
  EXPECT_EQ(run({"job", "output", "j", "--output", output_}), program::kCancelled);
  EXPECT_EQ(
      err_.str(),
      "gradmill: job j cancelled after 1 of 3 rows; " + output_ + " was not written: why not\n");
  EXPECT_THROW(static_cast<void>(read_file(output_, 1000)), Error);
  link_.details.status = ended(wire::JobState::FAILED, 1);
  EXPECT_EQ(run({"job", "output", "j"}), program::kJobFailed);
}

TEST_F(PredictionJobTest, OutputRejectsInvalidPathClassAndJobKind) {
  EXPECT_EQ(failure([&] { return run({"job", "output", "j", "--output", "m.safetensors"}); }).first,
            ErrorCode::kInvalidInput);
  link_.predicted = {predicted({3}, true)};
  EXPECT_EQ(failure([&] { return run({"job", "output", "j"}); }).second,
            "a predicted class is out of range");
  link_.details.status.__isset.prediction = false;
  EXPECT_EQ(failure([&] { return run({"job", "output", "j"}); }),
            std::pair(ErrorCode::kInvalidInput,
                      std::string("--output is required: job j trains a model; see gradmill job "
                                  "output --help")));
}

TEST_F(PredictionJobTest, SetChangesBatchSizeOfRunningJob) {
  EXPECT_EQ(failure([&] { return run({"job", "set", "j", "--batch-size", "7"}); }),
            std::pair(ErrorCode::kInvalidInput, std::string("job j has already ended: succeeded")));
  link_.details.status.state = wire::JobState::RUNNING;
  EXPECT_EQ(run({"job", "set", "j", "--batch-size", "7"}), 0);
  EXPECT_EQ(link_.calls.back(), "set j 7");
  EXPECT_EQ(out_.str(), "job j: batch size set to 7 rows\n");
  EXPECT_EQ(run({"job", "set", "j", "--batch-size", "7", "--format", "json"}), 0);
  EXPECT_EQ(json(), (nlohmann::json{{"job_id", "j"}, {"batch_size", 7}}));
  link_.details.status.__isset.prediction = false;
  EXPECT_EQ(failure([&] { return run({"job", "set", "j", "--batch-size", "7"}); }),
            std::pair(ErrorCode::kInvalidInput,
                      std::string("job j trains a model; only the batch size of prediction jobs "
                                  "can be changed")));
}

TEST_F(PredictionJobTest, ListShowAndFollowReportRowCounts) {
  wire::JobSummary summary;
  summary.job_id = "j";
  summary.kind = "prediction";
  summary.state = wire::JobState::PENDING;
  summary.weight = 1;
  summary.work_unit = "rows";
  summary.work_done = summary.work_total = 3;
  summary.__set_prediction(link_.details.status.prediction);
  link_.summaries = {summary};
  EXPECT_EQ(run({"job", "list"}), 0);
  EXPECT_NE(out_.str().find("j    prediction  pending         0       1   3/3      0  "
                            "accuracy 0.6667  letters@3"),
            std::string::npos)
      << out_.str();
  EXPECT_EQ(run({"job", "list", "--format", "json"}), 0);
  const nlohmann::json listed = json()[0];
  EXPECT_FALSE(listed.contains("rounds"));
  EXPECT_EQ(run({"job", "show", "j", "--format", "json"}), 0);
  const nlohmann::json shown = json();
  EXPECT_EQ(shown.at("specification").at("labels").size(), 3U);
  EXPECT_EQ(run({"job", "follow", "j", "--format", "json"}), 0);
  for (const nlohmann::json& output : {listed, shown, json()}) {
    EXPECT_EQ(output.at("kind"), "prediction");
    EXPECT_EQ(output.at("rows"), 3);
    EXPECT_EQ(output.at("rows_done"), 3);
    EXPECT_EQ(output.at("misclassified"), 1);
    EXPECT_EQ(output.at("accuracy"), 2.0 / 3);
    EXPECT_EQ(output.at("batch_size"), 10);
    EXPECT_EQ(output.at("model"), "letters");
    EXPECT_EQ(output.at("version"), 3);
  }
  EXPECT_EQ(run({"job", "show", "j"}), 0);
  for (const char* const line : {"kind:          prediction\n",
                                 "rows:          3/3\n",
                                 "accuracy:      0.666667\n",
                                 "batch size:    10\n",
                                 "model:         letters@3\n"}) {
    EXPECT_NE(out_.str().find(line), std::string::npos) << line << out_.str();
  }
  link_.details.status.prediction.__isset = {};
  EXPECT_EQ(run({"job", "show", "j", "--format", "json"}), 0);
  EXPECT_TRUE(json().at("accuracy").is_null());
  EXPECT_TRUE(json().at("misclassified").is_null());
  EXPECT_EQ(failure([&] { return run({"job", "show", "j", "--profile"}); }).first,
            ErrorCode::kInvalidInput);
}

// The job is deleted during the download, and another job is submitted with the same id.
TEST_F(PredictionJobTest, OutputDetectsReusedJobId) {
  JobPredictions first = predicted({0, 2}, false);
  first.submitted_ms = 1000;
  JobPredictions other = predicted({1}, true);
  other.submitted_ms = 2000;
  link_.predicted = {first, other};
  EXPECT_EQ(
      failure([&] { return run({"job", "output", "j"}); }),
      std::pair(ErrorCode::kNotFound, std::string("job j was deleted and its id was reused")));

  write_rows("1,2\n1,2\n1,2\n");
  link_.predicted = {first, other};
  EXPECT_EQ(submit({"--output", output_}), program::kJobFailed);
  EXPECT_NE(err_.str().find("its id was reused\n"), std::string::npos)
      << "no advice to fetch them later: " << err_.str();
}

}  // namespace
}  // namespace gradmill::client
