#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/durable_file.h"
#include "client/commands/commands.h"
#include "client/fake_coordinator.h"
#include "pipeline/predict/prediction_writer.h"

namespace gradmill::client {
namespace {

const std::string kPredictedBy = "predicted by letters@3 on the cluster at h:1\n";

class PredictCommandTest : public testing::Test {
 protected:
  PredictCommandTest() {
    link_.served = {
        .model = "letters", .version = 3, .file = {Digest{}, 1}, .features = 2, .labels = {}};
    for (char label = 'A'; label <= 'Z'; ++label) {
      link_.served.labels.emplace_back(1, label);
    }
  }

  ~PredictCommandTest() override { std::filesystem::remove(path_); }

  int run(const std::vector<std::string>& words) {
    out_.str("");
    err_.str("");
    std::vector<std::string> all = {"predict", "letters", "--coordinator", "h:1"};
    all.insert(all.end(), words.begin(), words.end());
    return client::run(parse_request(all).value(), link_.client(), {out_, err_, 0, interrupted_});
  }
  std::string failure(const std::vector<std::string>& words) {
    try {
      static_cast<void>(run(words));
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      EXPECT_EQ(out_.str(), "");
      return error.what();
    }
    return "no error";
  }
  const std::string& file_of(const std::string& text) {
    const std::array<std::string_view, 1> parts = {text};
    write_file_durably(path_, parts);
    return path_;
  }

  FakeCoordinator link_;
  std::ostringstream out_;
  std::ostringstream err_;
  std::atomic<bool> interrupted_ = false;
  /// Unique per process, because tests run in parallel.
  const std::string path_ =
      testing::TempDir() + "predict_command_" + std::to_string(::getpid()) + ".csv";
};

TEST_F(PredictCommandTest, PrintsHeaderAndOneLinePerRow) {
  EXPECT_EQ(run({"--row", "2,8"}), 0);
  EXPECT_EQ(out_.str(), "class label probability\n2 C 1\n");
  EXPECT_EQ(link_.calls,
            (std::vector<std::string>{"served model letters", "predict letters@3 1 bytes"}));
}

// Version numbers restart when a model is deleted and its name is registered again.
TEST_F(PredictCommandTest, DetectsReusedModelName) {
  link_.served.file = {sha256("first"), 4};
  link_.files = {sha256("first"), sha256("second")};
  EXPECT_EQ(run({"--row", "2,8"}), 0);
  try {
    static_cast<void>(run({"--row", "2,8"}));
    FAIL() << "predicted by another model";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kNotFound);
    EXPECT_TRUE(std::string(error.what()).starts_with("letters@3 was deleted")) << error.what();
  }
}

TEST_F(PredictCommandTest, JsonIsOneObject) {
  EXPECT_EQ(run({"--file", file_of("25,1\n0,0.5\n"), "--format", "json"}), 0);
  EXPECT_EQ(link_.calls.back(), "predict letters@3 2 floats");
  EXPECT_EQ(nlohmann::json::parse(out_.str()), nlohmann::json::parse(R"({
    "model": "letters", "version": 3, "predictions": [
      {"class": 25, "label": "Z", "probability": 1.0},
      {"class": 0, "label": "A", "probability": 1.0}], "warnings": []})"));
}

TEST_F(PredictCommandTest, EscapesControlCharactersInLabels) {
  link_.served.labels[0] = "cat\n1 dog 1\x1b[2J\u009b\u202e\xff";
  link_.served.labels[1] = "Grüße";
  EXPECT_EQ(run({"--file", file_of("0,1\n1,1\n")}), 0);
  EXPECT_EQ(out_.str(),
            "class label probability\n0 cat\\x0a1 dog 1\\x1b[2J\\u009b\\u202e\\xff 1\n1 Grüße 1\n");
  EXPECT_EQ(run({"--row", "0,1", "--format", "json"}), 0);
  EXPECT_NE(out_.str().find(R"("cat\n1 dog 1\u001b[2J\u009b\u202e)"), std::string::npos)
      << out_.str();
  EXPECT_EQ(nlohmann::json::parse(out_.str()).at("predictions")[0].at("label"),
            "cat\n1 dog 1\x1b[2J\u009b\u202e\uFFFD");
}

TEST_F(PredictCommandTest, SendsLargeFileInOrderedChunksWithOneHeader) {
  constexpr int kRows = 150'000;
  std::string text;
  for (int row = 0; row < kRows; ++row) {
    text += std::to_string(row % 26) + ",0\n";
  }
  EXPECT_EQ(run({"--file", file_of(text)}), 0);
  EXPECT_EQ(link_.calls.size(), 4U);
  std::istringstream lines(out_.str());
  std::string header;
  std::getline(lines, header);
  EXPECT_EQ(header, "class label probability");
  int row = 0;
  for (std::string line; std::getline(lines, line); ++row) {
    ASSERT_TRUE(line.starts_with(std::to_string(row % 26) + ' ')) << row;
  }
  EXPECT_EQ(row, kRows);
}

TEST_F(PredictCommandTest, ReportsAccuracyForLabelledRows) {
  EXPECT_EQ(run({"--labelled", "--file", file_of("1,0,B\n2,0,A\n3,0,D\n4,0,E\n")}), 0);
  EXPECT_EQ(err_.str(), "3 of 4 rows correct: accuracy 0.75\n" + kPredictedBy);
}

TEST_F(PredictCommandTest, ComparesNumericLabelsByValue) {
  link_.served.labels = {"0", "1", "2", "3", "4"};
  EXPECT_EQ(run({"--labelled", "--file", file_of("1,0,01\n2,0,00\n3,0,003\n4,0,4\n")}), 0);
  EXPECT_EQ(err_.str(), "3 of 4 rows correct: accuracy 0.75\n" + kPredictedBy);
}

TEST_F(PredictCommandTest, ReportsUnknownLabels) {
  EXPECT_EQ(run({"--labelled", "--file", file_of("1,0,B\n2,0,!\n3,0,D\n4,0,e\n")}), 0);
  EXPECT_EQ(err_.str(),
            "warning: rows with a label unknown to letters@3: 2 of 4, e.g. row 2 with '!'; they "
            "count as errors\n2 of 4 rows correct: accuracy 0.5\n" +
                kPredictedBy);
}

TEST_F(PredictCommandTest, PrintsErrorInPlaceOfFailedRow) {
  const std::string path = file_of("1,0,B\n-3.4028235e+38,0,A\n3,0,D\n1e38,0,E\n");
  EXPECT_EQ(run({"--labelled", "--file", path}), 0);
  EXPECT_EQ(out_.str(),
            "class label probability\n"
            "1 B 1\n"
            "error: the values of the row are too large for the model\n"
            "3 D 1\n"
            "error: the values of the row are too large for the model\n");
  EXPECT_EQ(err_.str(),
            "warning: rows without a prediction: 2 of 4, first at row 2: the values of the row "
            "are too large for the model\n"
            "2 of 2 rows correct: accuracy 1\n" +
                kPredictedBy);
  EXPECT_EQ(run({"--file", path, "--format", "json"}), 0);
  const nlohmann::json shown = nlohmann::json::parse(out_.str());
  EXPECT_EQ(shown.at("warnings").at(0).at("code"), "unusable_rows");
  EXPECT_EQ(shown.at("predictions"), nlohmann::json::parse(R"([
      {"class": 1, "label": "B", "probability": 1.0},
      {"error": "the values of the row are too large for the model"},
      {"class": 3, "label": "D", "probability": 1.0},
      {"error": "the values of the row are too large for the model"}])"));
}

pipeline::PredictionWriter writer_to(std::ostream& to,
                                     const pipeline::OutputNames& names,
                                     pipeline::OutputFormat format) {
  return {names, {format}, [&to](std::string_view bytes) { to << bytes; }};
}

// Targets such as nanosecond timestamps differ only in their last digits.
TEST(PredictionOutput, PredictedValuesRoundTripExactly) {
  const std::array<double, 3> predicted_values = {1'700'000'000'123'456'768, -1.0 / 3, 5e-324};
  const std::string_view values(reinterpret_cast<const char*>(predicted_values.data()),
                                sizeof predicted_values);
  const ServedModel model{.model = "m",
                          .version = 1,
                          .file = {},
                          .features = 1,
                          .labels = {},
                          .layout = {.target_count = 3}};
  const pipeline::OutputNames names(model,
                                    table::Encoder::plain(1, model.layout.target_count).header());
  std::ostringstream text;
  writer_to(text, names, pipeline::OutputFormat::kText).write({"", values, model.layout});
  std::istringstream words(text.str());
  std::string header;
  std::getline(words, header);
  EXPECT_EQ(header, "value_1 value_2 value_3");
  std::array<std::string, 3> read;
  words >> read[0] >> read[1] >> read[2];
  std::ostringstream object;
  auto output = writer_to(object, names, pipeline::OutputFormat::kJson);
  output.write({"", values, model.layout});
  output.finish();
  const nlohmann::json reported =
      nlohmann::json::parse(object.str()).at("predictions")[0].at("values");
  for (std::size_t n = 0; n < predicted_values.size(); ++n) {
    EXPECT_EQ(std::strtod(read.at(n).c_str(), nullptr), predicted_values.at(n));
    EXPECT_EQ(reported[n].get<double>(), predicted_values.at(n));
  }
}

TEST(PredictionOutput, WritesHeaderOnceWithTheFirstRow) {
  const double value = 2.5;
  const std::string_view bytes(reinterpret_cast<const char*>(&value), sizeof value);
  ServedModel model;
  model.layout.target_count = 1;
  const pipeline::OutputNames names(model,
                                    table::Encoder::plain(1, model.layout.target_count).header());
  std::ostringstream text;
  auto output = writer_to(text, names, pipeline::OutputFormat::kText);
  output.write({"", "", model.layout});
  EXPECT_EQ(text.str(), "");
  output.write({"", bytes, model.layout});
  output.write({"", bytes, model.layout});
  EXPECT_EQ(text.str(), "value\n2.5\n2.5\n");
}

TEST_F(PredictCommandTest, InputErrorsNameTheCause) {
  EXPECT_EQ(failure({"--row", "1"}),
            "--row: has 1 column; the model expects 2, or 3 with the label");
  const std::string path = file_of("1,inf\n1,inf\n");
  EXPECT_EQ(failure({"--file", path}),
            path + ": no row is usable: column '2' has no value; the model expects numbers");
  EXPECT_NE(failure({"--row", "1,2", "--file", path}).find("--file"), std::string::npos);
}

}  // namespace
}  // namespace gradmill::client
