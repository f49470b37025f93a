#include <atomic>
#include <filesystem>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "client/commands/commands.h"
#include "client/fake_coordinator.h"
#include "ml/stump_member.h"
#include "model/exchange/model_format.h"

namespace gradmill::client {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

/// Runs commands without a coordinator, in a temporary directory.
class LocalCommandsTest : public testing::Test {
 protected:
  LocalCommandsTest() {
    std::filesystem::create_directories(directory_);
    std::ofstream file(path("trees.csv"));
    file << "size,kind\n";
    for (int n = 0; n < 60; ++n) {
      file << n % 2 * 10 + n * 0.01 << (n % 2 == 0 ? ",elm\n" : ",ash\n");
    }
  }
  ~LocalCommandsTest() override { std::filesystem::remove_all(directory_); }

  [[nodiscard]] std::string path(const std::string& name) const { return directory_ / name; }

  int run(std::vector<std::string> words) {
    if (words.front() == "train") {
      words.insert(words.end(), {"--hidden", "16"});
    }
    out_.str("");
    err_.str("");
    return client::run(parse_request(words).value(), link_.client(), {out_, err_, 0, interrupted_});
  }
  std::string refusal(const std::vector<std::string>& words) {
    try {
      static_cast<void>(run(words));
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      return error.what();
    }
    return "no error";
  }

  FakeCoordinator link_;
  std::ostringstream out_;
  std::ostringstream err_;
  std::atomic<bool> interrupted_ = false;
  const std::filesystem::path directory_ =
      std::filesystem::temp_directory_path() / ("gradmill-learn-" + std::to_string(::getpid()));
};

TEST_F(LocalCommandsTest, NamesOnlyTheFirstOfManyTargets) {
  std::ofstream file(path("wide.csv"));
  for (int cell = 1; cell <= 30 * 10; ++cell) {
    file << cell * cell % 97 * 0.5 << (cell % 10 == 0 ? '\n' : ',');
  }
  file.close();
  run({"train",
       path("wide.csv"),
       "--objective",
       "squared-error",
       "--targets",
       "8",
       "--output",
       path("wide.safetensors")});
  EXPECT_THAT(err_.str(), HasSubstr("3, 4, 5, 6, 7, and 3 more: regression, 8 targets"));
}

TEST_F(LocalCommandsTest, ShowsAndPredictsWithTheMembersOfAnyLearner) {
  ml::StumpMember::register_kind();
  const std::string model = path("stump.safetensors");
  const auto stump = std::make_shared<ml::StumpMember>(1, 4, std::vector{1.0, 0.0, 0.25, 0.75});
  exchange::write_model_file(model, {{.row_width = 2, .outputs = 2}, {{stump}}});
  EXPECT_EQ(run({"model", "show", model}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("1 x stump (2 leaves), weight 1, threshold 4\n"));
  EXPECT_EQ(run({"predict", model, "--row", "0,5"}), 0);
  EXPECT_THAT(out_.str(), HasSubstr("1 1 0.75"));
}

TEST_F(LocalCommandsTest, TrainsOnTableAndPredictsWithModelFile) {
  const std::string model = path("trees.safetensors");
  EXPECT_EQ(run({"train", path("trees.csv"), "--output", model}), 0);
  EXPECT_THAT(err_.str(), HasSubstr("label column kind: 2 classes"));
  EXPECT_THAT(out_.str(), StartsWith("final validation error: 0.0"));
  EXPECT_THAT(out_.str(), testing::EndsWith(" (cross-validated)\n"));

  EXPECT_EQ(run({"predict", path("trees"), path("trees.csv"), "--labelled", "--format", "json"}),
            0);
  const nlohmann::json json = nlohmann::json::parse(out_.str());
  EXPECT_EQ(json.at("metrics").at("error"), 0);
  EXPECT_EQ(json.at("predictions").at(0).at("label"), "elm");
  EXPECT_EQ(json.at("predictions").size(), 60U);

  EXPECT_EQ(run({"predict", model, path("trees.csv"), "--output", path("out.csv")}), 0);
  std::ifstream file(path("out.csv"));
  std::string line;
  std::getline(file, line);
  EXPECT_EQ(line, "kind,probability of ash,probability of elm");
}

/// A stream buffer that runs a callback when the first character is written.
class OnOutput : public std::streambuf {
 public:
  explicit OnOutput(std::function<void()> act) : act_(std::move(act)) {}

 private:
  int overflow(int character) override {
    std::exchange(act_, [] {})();
    return character;
  }
  std::function<void()> act_;
};

class LocalOutputTest : public LocalCommandsTest {
 protected:
  /// Trains while `disturb` makes the output path unusable, and expects a fallback copy.
  void expect_model_elsewhere(std::vector<std::string> words,
                              const std::function<void()>& disturb) {
    words.insert(words.begin(), {"train", path("trees.csv"), "--hidden", "16"});
    OnOutput buffer(disturb);
    std::ostream progress(&buffer);
    std::string reported;
    try {
      static_cast<void>(
          client::run(*parse_request(words), link_.client(), {out_, progress, 0, interrupted_}));
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kFailed);
      reported = error.what();
    }
    const std::string lead = "; the model was saved instead to ";
    ASSERT_THAT(reported, HasSubstr(lead));
    const std::filesystem::path kept = reported.substr(reported.find(lead) + lead.size());
    EXPECT_EQ(std::filesystem::status(kept.parent_path()).permissions(),
              std::filesystem::perms::owner_all);
    EXPECT_EQ(run({"predict", kept, "--row", "10.3"}), 0);
    EXPECT_THAT(out_.str(), StartsWith("class label probability\n0 ash 0."));
    std::filesystem::remove(kept);
    std::filesystem::remove(kept.parent_path());
  }
};

TEST_F(LocalOutputTest, SavesToTempDirectoryIfOutputBecomesUnwritable) {
  std::filesystem::create_directory(path("out"));
  expect_model_elsewhere({"--output", path("out/m")},
                         [&] { std::filesystem::remove(path("out")); });
}

TEST_F(LocalOutputTest, DoesNotOverwriteFileCreatedDuringTraining) {
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::current_path(directory_);
  expect_model_elsewhere({}, [&] { std::ofstream(path("trees.safetensors")) << "mine"; });
  std::filesystem::current_path(before);
  EXPECT_EQ(std::filesystem::file_size(path("trees.safetensors")), 4U);
}

TEST_F(LocalOutputTest, KeepsModelCreatedDuringTrainingAsPrevious) {
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::current_path(directory_);
  std::uintmax_t size = 0;
  OnOutput buffer([&] {
    EXPECT_EQ(run({"train", "trees.csv", "--members", "2"}), 0);
    size = std::filesystem::file_size("trees.safetensors");
  });
  std::ostream progress(&buffer);
  std::ostringstream result;
  EXPECT_EQ(client::run(*parse_request({"train", "trees.csv", "--hidden", "8", "--format", "json"}),
                        link_.client(),
                        {result, progress, 0, interrupted_}),
            0);
  std::filesystem::current_path(before);
  EXPECT_EQ(std::filesystem::file_size(path("trees.previous.safetensors")), size);
  EXPECT_NE(std::filesystem::file_size(path("trees.safetensors")), size);
}

TEST_F(LocalCommandsTest, ModelFileSupportsShowExportAndThreshold) {
  ASSERT_EQ(run({"train", path("trees.csv"), "--output", path("m.safetensors")}), 0);
  EXPECT_EQ(run({"model", "show", path("m")}), 0);
  EXPECT_THAT(out_.str(), testing::ContainsRegex("size +number +1 +mean"));
  EXPECT_EQ(run({"model", "export", path("m"), "--output", path("m.onnx")}), 0);
  EXPECT_EQ(run({"train", path("trees.csv"), "--output", path("m.onnx")}), 0)
      << "replaces own model";
  EXPECT_EQ(run({"predict", path("m"), "--row", "10.3"}), 0);
  EXPECT_THAT(out_.str(), StartsWith("class label probability\n0 ash 0."));
  EXPECT_EQ(run({"predict", path("m"), "--row", "10.3", "--threshold", "0.0000001"}), 0);
  const std::string prefix = "class label probability\n1 elm ";
  ASSERT_THAT(out_.str(), StartsWith(prefix));
  EXPECT_LT(std::stod(out_.str().substr(prefix.size())), 0.1);
  EXPECT_THAT(refusal({"predict", path("m"), "--row", "1", "--threshold", "oak=0.1"}),
              HasSubstr("unknown label 'oak'"));
}

TEST_F(LocalCommandsTest, PredictReportsSkippedBlankLines) {
  ASSERT_EQ(run({"train", path("trees.csv"), "--output", path("m")}), 0);
  std::ofstream(path("new.csv")) << "size,kind\n1,elm\n\n10,ash\n";
  EXPECT_EQ(run({"predict", path("m"), path("new.csv")}), 0);
  EXPECT_THAT(err_.str(), HasSubstr("comment lines, first at line 3"));
}

TEST_F(LocalCommandsTest, PredictHandlesExtremeValuesAndProtectsInputFiles) {
  ASSERT_EQ(run({"train", path("trees.csv"), "--output", path("m")}), 0);
  std::ofstream(path("new.csv")) << "size,kind\n-1.7e308,elm\n1.7e308,\n";
  EXPECT_EQ(run({"predict", path("m"), path("new.csv"), "--labelled"}), 0);
  EXPECT_THAT(
      out_.str(),
      testing::MatchesRegex("class label probability\n1 elm (1|0.[0-9]+)\n0 ash (1|0.[0-9]+)\n"));
  EXPECT_THAT(err_.str(), HasSubstr("1 of 1 rows correct"));
  EXPECT_THAT(refusal({"predict", path("m"), directory_, "--output", path("new.csv")}),
              HasSubstr("is an input file"));
  std::ofstream(path("new.csv.gz")) << "which is not read";
  EXPECT_THAT(refusal({"predict", path("m"), directory_, "--output", path("new.csv.gz")}),
              HasSubstr("cannot be written as .gz"));
  std::filesystem::create_symlink(path("new.csv.gz"), path("link"));
  EXPECT_THAT(refusal({"predict", path("m"), path("new.csv"), "--output", path("link")}),
              HasSubstr("a compressed copy of an input file"));
}

TEST_F(LocalCommandsTest, PredictGivesStrayTextInNumericColumnAnError) {
  ASSERT_EQ(run({"train", path("trees.csv"), "--output", path("m")}), 0);
  std::ofstream(path("new.csv")) << "size,kind\n0.1,elm\n<0.1,elm\n10,ash\n11,ash\n";
  EXPECT_EQ(run({"predict", path("m"), path("new.csv")}), 0);
  EXPECT_THAT(err_.str(), HasSubstr("1 of 4, first at row 2: column 'size' has '<0.1'"));
  std::ofstream(path("new.csv")) << "size,kind\nsmall,elm\nlarge,ash\n";
  EXPECT_THAT(refusal({"predict", path("m"), path("new.csv")}), HasSubstr("expects numbers"));
}

TEST_F(LocalCommandsTest, PredictReportsHowAmbiguousFirstRowWasRead) {
  std::ofstream(path("bare.csv")) << "1.5,2.5,a\n7.5,3.5,b\n1.2,2.1,a\n7.1,3.1,b\n";
  ASSERT_EQ(run({"train", path("bare.csv"), "--output", path("m")}), 0);
  std::ofstream(path("new.csv")) << "-,2.5\n1.5,7\n8,2\n3,4\n";
  EXPECT_EQ(run({"predict", path("m"), path("new.csv")}), 0);
  EXPECT_THAT(err_.str(), HasSubstr("1 of 4, first at row 1: column '1' has '-'"));
  std::ofstream(path("new.csv")) << "height,2019\n1.5,7\n8,2\n3,4\n";
  EXPECT_EQ(run({"predict", path("m"), path("new.csv")}), 0);
  EXPECT_THAT(err_.str(), HasSubstr("1 of 4, first at row 1: column '1' has 'height'"));
  std::ofstream(path("new.csv")) << "height,width\n1.5,7\n8,2\n3,4\n";
  EXPECT_EQ(run({"predict", path("m"), path("new.csv")}), 0);
  EXPECT_THAT(err_.str(), HasSubstr("the first row is treated as a header"));
}

TEST_F(LocalCommandsTest, PredictionsDoNotOverwriteAModel) {
  ASSERT_EQ(run({"train", path("trees.csv"), "--output", path("m")}), 0);
  std::filesystem::copy(path("m"), path("other"));
  EXPECT_THAT(refusal({"predict", path("m"), path("trees.csv"), "--output", path("other")}),
              HasSubstr("is a model"));
}

TEST_F(LocalCommandsTest, TrainOverwritesOnlyGradmillModels) {
  std::ofstream(path("mine")) << "something of somebody";
  EXPECT_THAT(refusal({"train", path("trees.csv"), "--output", path("mine")}),
              HasSubstr("exists and is not a gradmill model"));
  EXPECT_EQ(std::filesystem::file_size(path("mine")), 21U);
  EXPECT_EQ(run({"train", path("trees.csv"), "--output", path("m")}), 0);
  EXPECT_EQ(run({"train", path("trees.csv"), "--output", path("m"), "--seed", "2"}), 0);
}

TEST_F(LocalCommandsTest, InterruptSavesPartialModelWithoutOverwriting) {
  interrupted_ = true;
  EXPECT_EQ(run({"train", path("trees.csv"), "--output", path("m")}), 130);
  EXPECT_THAT(err_.str(), HasSubstr("training interrupted"));
  EXPECT_EQ(run({"train", path("trees.csv"), "--output", path("m")}), 130);
  EXPECT_THAT(err_.str(), HasSubstr("m.partial contains the model"));
  EXPECT_EQ(run({"train", path("trees.csv"), "--output", path("m")}), 130);
  EXPECT_THAT(err_.str(), HasSubstr("m.partial-2 contains the model"));
  interrupted_ = false;
  EXPECT_EQ(run({"predict", path("m"), path("trees.csv")}), 0);
}

TEST_F(LocalCommandsTest, WarnsIfModelIsNoBetterThanBaseline) {
  std::ofstream file(path("noise.csv"));
  file << "x,y\n";
  for (int n = 0; n < 64; ++n) {
    file << n % 4 + 0.5 << ',' << (n / 4 % 4 == 0 ? "rare\n" : "common\n");
  }
  file.close();
  EXPECT_EQ(run({"train", path("noise.csv"), "--output", path("m")}), 0);
  EXPECT_THAT(err_.str(), HasSubstr("no better than always guessing the majority class"));
}

TEST_F(LocalCommandsTest, PredictionCsvEscapesControlCharactersAndFormulas) {
  std::ofstream table(path("odd.csv"));
  for (int n = 0; n < 30; ++n) {
    table << "0.5,=HYPERLINK(A1)\n10.5,\u009b1m\u202e\u202c\n";
  }
  table.close();
  ASSERT_EQ(run({"train", path("odd.csv"), "--output", path("m.safetensors")}), 0);
  ASSERT_EQ(run({"predict", path("m"), path("odd.csv"), "--output", path("out.csv")}), 0);
  std::ostringstream text;
  text << std::ifstream(path("out.csv")).rdbuf();
  EXPECT_EQ(text.str().find_first_of("\x9b\xae"), std::string::npos);
  EXPECT_THAT(text.str(), HasSubstr("\n'=HYPERLINK(A1),"));
}

TEST_F(LocalCommandsTest, EscapesNewlinesInFileNames) {
  const std::string rows = path("a\nforged.csv");
  std::ofstream table(rows);
  for (int n = 0; n < 30; ++n) {
    table << "0.5,low\n10.5,high\n";
  }
  table.close();
  ASSERT_EQ(run({"train", rows, "--output", path("m.safetensors")}), 0);
  ASSERT_EQ(run({"predict", path("m"), rows, "--output", path("b\nforged.csv")}), 0);
  EXPECT_THAT(err_.str(), HasSubstr("b\\x0aforged.csv\n"));
  EXPECT_THAT(err_.str(), testing::Not(HasSubstr("\nforged")));
}

}  // namespace
}  // namespace gradmill::client
