#include "client/commands/model_commands.h"

#include <atomic>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "client/commands/commands.h"
#include "client/fake_coordinator.h"

namespace gradmill::client {
namespace {

class ModelCommandsTest : public testing::Test {
 protected:
  ModelCommandsTest() {
    wire::ModelDetails& model = link_.model_details;
    model.model = "letters";
    model.version = 2;
    model.aliases = {"champion"};
    model.job_id = "j";
    model.seed = -1;
    model.hyperparameters.resize(1);
    model.hyperparameters[0].name = "optimizer";
    model.hyperparameters[0].value = "adam";
    model.__set_validation_error(0.25);
    model.errors.resize(12);
    model.__isset.confusion = true;
    model.confusion.classes = 3;
    model.confusion.counts = {count(0, 0, 8), count(1, 0, 1), count(2, 1, 3)};
    link_.alias_move.alias_name = "champion";
    link_.alias_move.__set_from_version(1);
    link_.alias_move.__set_to(2);
    model.history = {link_.alias_move};
  }
  static wire::ConfusionCount count(std::int32_t label, std::int32_t predicted, std::int64_t rows) {
    wire::ConfusionCount count;
    count.label = label;
    count.predicted = predicted;
    count.rows = rows;
    return count;
  }
  std::string run(const std::vector<std::string>& words) {
    std::vector<std::string> all = words;
    all.insert(all.end(), {"--coordinator", "h:1"});
    out_.str("");
    link_.calls.clear();
    EXPECT_EQ(client::run(*parse_request(all), link_.client(), {out_, err_, 0, interrupted_}), 0);
    return out_.str();
  }
  static std::string refusal(std::vector<std::string> words) {
    words.insert(words.end(), {"--coordinator", "h:1"});
    try {
      static_cast<void>(parse_request(words));
    } catch (const Error& error) {
      EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
      return error.what();
    }
    return "";
  }

  FakeCoordinator link_;
  std::ostringstream out_;
  std::ostringstream err_;
  std::atomic<bool> interrupted_ = false;
};

TEST_F(ModelCommandsTest, ShowsMostFrequentMisclassificationsFirst) {
  const std::string text = run({"model", "show", "letters@2"});
  EXPECT_NE(text.find("letters@2\n"), std::string::npos) << text;
  EXPECT_NE(text.find("The last 10 of 12 validation errors:"), std::string::npos) << text;
  EXPECT_NE(text.find("Misclassified: 4 of 12 validation rows\n"), std::string::npos);
  EXPECT_LT(text.find("c       b"), text.find("b       a")) << text;
  EXPECT_NE(text.find("100.0 %"), std::string::npos) << text;
}

TEST_F(ModelCommandsTest, JsonContainsFullConfusionMatrix) {
  const auto shown = nlohmann::json::parse(run({"model", "show", "letters", "--format", "json"}));
  EXPECT_EQ(shown.at("confusion").at("matrix"), nlohmann::json::parse("[[8,0,0],[1,0,0],[0,3,0]]"));
  EXPECT_EQ(shown.at("errors").size(), 12U);
  EXPECT_EQ(shown.at("aliases"), nlohmann::json::array({"champion"}));
  EXPECT_TRUE(shown.at("data_sha256").is_null());
  EXPECT_EQ(shown.at("hyperparameters"), (nlohmann::json{{"optimizer", "adam"}}));
  EXPECT_EQ(shown.at("seed"), UINT64_MAX);
  EXPECT_EQ(shown.at("history")[0].at("from"), 1);
  EXPECT_EQ(shown.at("history")[0].at("alias"), "champion");
}

TEST_F(ModelCommandsTest, ListsModelsAndVersions) {
  wire::ModelSummary entry;
  entry.model = "letters";
  entry.version = 2;
  entry.versions = 3;
  entry.aliases = {"canary", "champion"};
  link_.all_models = {entry};
  EXPECT_NE(run({"model", "list"}).find("canary, champion"), std::string::npos);
  EXPECT_EQ(link_.calls, std::vector<std::string>{"models "});
  run({"model", "ls", "letters"});
  EXPECT_EQ(link_.calls, std::vector<std::string>{"models letters"});
}

TEST_F(ModelCommandsTest, PromotesRollsBackAndDeletes) {
  EXPECT_EQ(run({"model", "promote", "letters@2"}), "letters@champion: version 2 (was 1)\n");
  EXPECT_EQ(link_.calls.back(), "promote letters@2 champion");
  run({"model", "promote", "--force", "letters@2", "--alias", "canary"});
  EXPECT_EQ(link_.calls.back(), "promote letters@2 canary by force");
  run({"model", "rollback", "letters"});
  EXPECT_EQ(link_.calls.back(), "roll back letters champion 2");
  EXPECT_EQ(run({"model", "rm", "letters@2"}), "letters@2: deleted\n");
  EXPECT_EQ(link_.calls.back(), "delete letters 2");
  run({"model", "delete", "--yes", "letters"});
  EXPECT_EQ(link_.calls.back(), "delete letters 0");
}

TEST_F(ModelCommandsTest, RejectsAmbiguousOrInvalidArguments) {
  EXPECT_EQ(refusal({"model", "delete", "letters"}),
            "'letters' refers to all versions of the model; add --yes, or delete "
            "NAME@VERSION");
  EXPECT_EQ(refusal({"model", "delete", "letters@canary"}),
            "'letters@canary' is an alias; delete NAME@VERSION");
  EXPECT_EQ(refusal({"model", "promote", "letters"}),
            "'letters' does not specify which version to promote; use NAME@VERSION");
  EXPECT_EQ(refusal({"model", "export", "letters"}),
            "--output is required; see gradmill model export --help");
  EXPECT_EQ(refusal({"model", "import", "file"}),
            "--model is required; see gradmill model import --help");
  EXPECT_EQ(refusal({"model", "stats", "a/b"}), "the model name 'a/b' must not contain '/'");
  EXPECT_NE(refusal({"model", "promote", "letters@2", "--alias", "3"}), "");
}

}  // namespace
}  // namespace gradmill::client
