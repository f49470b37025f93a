// Checks that commands print valid JSON without unexpected nulls, even for empty objects.
#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "client/commands/commands.h"
#include "client/fake_coordinator.h"

namespace gradmill::client {
namespace {

using nlohmann::json;

/// Returns the names of the only fields that may be null.
const std::set<std::string>& may_be_null() {
  static const std::set<std::string> kNames = {"previous_champion",
                                               "provisional_leaderboard",
                                               "problem",
                                               "output",
                                               "accuracy",
                                               "backbone",
                                               "best_round",
                                               "confusion",
                                               "data_sha256",
                                               "encoder",
                                               "inputs",
                                               "leaderboard",
                                               "validation_rows",
                                               "positive_class",
                                               "ended",
                                               "cause",
                                               "remedy",
                                               "quality_warning",
                                               "last_contact_seconds_ago",
                                               "initial_weights_sha256",
                                               "job_digest",
                                               "last_query_seconds_ago",
                                               "parameters_sha256",
                                               "recent_share",
                                               "registered",
                                               "seconds",
                                               "seconds_left",
                                               "seconds_per_epoch",
                                               "training_log",
                                               "work_per_second",
                                               "submitted",
                                               "tasks",
                                               "validation_error",
                                               "misclassified",
                                               // Latency statistics are null without queries.
                                               "mean",
                                               "sd",
                                               "p50",
                                               "p90",
                                               "p95",
                                               "p99"};
  return kNames;
}

void expect_values(const json& value, const std::string& name) {
  if (value.is_null()) {
    EXPECT_TRUE(may_be_null().contains(name)) << name << " is null";
  }
  if (value.is_object()) {
    for (const auto& [key, member] : value.items()) {
      expect_values(member, key);
    }
  }
  if (value.is_array()) {
    for (const json& element : value) {
      expect_values(element, name + "[]");
    }
  }
}

class JsonTest : public testing::Test {
 protected:
  JsonTest() {
    link_.details.status.job_id = "j";
    link_.details.status.state = wire::JobState::PENDING;
    link_.details.shard_rows = {10};
    link_.summaries.resize(1);
    link_.summaries[0].state = wire::JobState::PENDING;
    link_.summaries[0].scheduling = wire::SchedulingMode::GLOBAL;
    link_.all_nodes.resize(1);
    link_.all_nodes[0].node = "h:2";
    link_.all_nodes[0].state = wire::NodeState::ALIVE;
    link_.all_nodes[0].member_since = 1;
    link_.all_nodes[0].source = wire::NodeSource::LISTED;
    link_.node_responses = {link_.all_nodes[0]};
    link_.controls.resize(1);
    link_.log.resize(1);
    link_.log[0].events.resize(1);
    link_.log[0].ended = true;
    link_.all_models.resize(1);
    link_.all_models[0].model = "m";
    link_.all_models[0].created = 1;
    link_.statistics_of_job.state = wire::JobState::RUNNING;
    link_.statistics_of_job.__isset.tasks = true;
    link_.statistics_of_model.model = "m";
    link_.fault_reports.resize(1);
    link_.fault_reports[0].server = "h:1";
    link_.explanation.state = wire::JobState::RUNNING;
    link_.explanation.scheduling = wire::SchedulingMode::GLOBAL;
    link_.explanation.nodes.resize(1);
    link_.served = {.model = "m",
                    .version = 1,
                    .file = {Digest{}, 1},
                    .features = 1,
                    .labels = {"a \"b\"\n", "\xff"}};
    link_.responses.resize(1);
    link_.responses[0].state = wire::JobState::FAILED;
  }

  /// Runs a command with --format json and validates its output and the error it throws, if any.
  void expect_json(const std::string& line, std::optional<ErrorCode> expected_error = {}) {
    std::istringstream text(line);
    std::vector<std::string> words;
    for (std::string word; text >> word;) {
      words.push_back(word);
    }
    words.insert(words.end(), {"--format", "json", "--coordinator", "h:1"});
    std::ostringstream out;
    std::ostringstream err;
    try {
      static_cast<void>(
          client::run(parse_request(words).value(), link_.client(), {out, err, 0, interrupted_}));
      EXPECT_FALSE(expected_error.has_value()) << line;
    } catch (const Error& error) {
      EXPECT_EQ(expected_error, error.code()) << line << ": " << error.what();
    }
    SCOPED_TRACE(line + ": " + out.str());
    const json value = json::parse(out.str(), nullptr, false);
    ASSERT_FALSE(value.is_discarded());
    expect_values(value, "");
  }

  FakeCoordinator link_;
  std::atomic<bool> interrupted_ = false;
};

TEST_F(JsonTest, EveryCommandPrintsValidJsonWithoutUnexpectedNulls) {
  for (const char* const line : {"job list",
                                 "job show j",
                                 "job show j --explain",
                                 "job show j --profile",
                                 "job stats j",
                                 "job follow j",
                                 "job logs j",
                                 "job scheduling",
                                 "job delete j",
                                 "job gc",
                                 "node list",
                                 "node list --tasks",
                                 "node stats",
                                 "node join h:2",
                                 "node leave h:2",
                                 "model list",
                                 "model show m",
                                 "model stats m",
                                 "fault list",
                                 "predict m --row 1"}) {
    expect_json(line);
  }
}

TEST_F(JsonTest, PredictionWithoutUsableRowsFailsAndPrintsValidJson) {
  expect_json("predict m --row 1e38", ErrorCode::kInvalidInput);
}

TEST_F(JsonTest, PredictionJobWithoutResultsPrintsValidJson) {
  link_.details.specification.plan.emplace<PredictionPlan>().model = link_.served;
  link_.details.specification.prediction()->labelled = true;
  link_.details.specification.prediction()->batch_rows = 1;
  wire::PredictionStatus none;
  none.rows = 5;
  link_.details.status.__set_prediction(none);
  link_.summaries[0].__set_prediction(none);
  link_.responses[0].__set_prediction(none);
  link_.predicted = {{}};
  link_.predicted.front().ended = true;
  for (const char* const line :
       {"job list", "job show j", "job follow j", "job output j", "job stats j"}) {
    expect_json(line);
  }
}

}  // namespace
}  // namespace gradmill::client
