// Structs of the IDL as JSON, and back.
#include "wire/json.h"

#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <wire/coordinator_types.h>

#include "base/error.h"
#include "ml/config/config_names.h"

namespace gradmill::wire {
namespace {

using nlohmann::ordered_json;
using testing::ElementsAre;
using testing::UnorderedElementsAreArray;

/// Returns the error for `json`, or an empty string if it is valid.
template <class Struct>
std::string refusal(const char* text) {
  try {
    static_cast<void>(from_json<Struct>(ordered_json::parse(text)));
    return "";
  } catch (const Error& error) {
    EXPECT_EQ(error.code(), ErrorCode::kInvalidInput);
    return error.what();
  }
}

TEST(WireJson, HasTheMembersInTheirOrderAndNullForWhatIsAbsent) {
  NodeExplanation node;
  node.node = "h:1";
  node.tasks = 3;
  EXPECT_EQ(to_json(node).dump(),
            R"({"node":"h:1","attempts":0,"queued":0,"tasks":3,"reason":"","message":"",)"
            R"("recent_share":null})");
  node.__set_recent_share(0.5);
  EXPECT_EQ(to_json(node).at("recent_share"), 0.5);
}

TEST(WireJson, RoundTripsEveryStruct) {
  TrainingConfig rule;
  rule.units = {2, 3};
  rule.numbers = {{"learning_rate", 0.1}, {"momentum", 0.9}};
  EXPECT_EQ(from_json<TrainingConfig>(to_json(rule)), rule);

  FileManifest file;
  file.file.name = "f";
  file.extents.resize(2);
  file.extents[1].chunk.digest = std::string("\x00\xff\x10", 3);
  file.extents[1].chunk.bytes = std::numeric_limits<std::int64_t>::max();
  const ordered_json json = to_json(file);
  EXPECT_EQ(json["extents"][1]["chunk"]["digest"], "00ff10");
  EXPECT_EQ(from_json<FileManifest>(json), file);
}

TEST(WireJson, EmbedsDocumentsOnlyInResponses) {
  GetJobResponse job;
  job.specification = R"({"shards":[]})";
  EXPECT_EQ(to_json(job).at("specification").dump(), job.specification);
  EXPECT_NE(refusal<SubmitJobRequest>(R"({"specification": {}})"), "");
}

TEST(WireJson, SpellsEnumerationsAsOptionsAndReasonsDo) {
  const auto words = [](std::string_view enumeration) {
    std::vector<std::string> all;
    for (const auto& [value, word] : enumerator_names(enumeration)) {
      all.push_back(word);
    }
    return all;
  };
  EXPECT_THAT(words("Objective"), UnorderedElementsAreArray(kObjectiveNames));
  EXPECT_THAT(words("Activation"), UnorderedElementsAreArray(kActivationNames));
  EXPECT_THAT(words("Precision"), UnorderedElementsAreArray(kPrecisionNames));
  EXPECT_THAT(words("Optimizer"), UnorderedElementsAreArray(kOptimizerNames));
  EXPECT_THAT(words("Schedule"), UnorderedElementsAreArray(kScheduleNames));
  EXPECT_THAT(words("FaultProblem"), ElementsAre("not_enabled", "unreachable"));

  TrainingConfig rule;
  rule.schedule = Schedule::ONE_CYCLE;
  const ordered_json json = to_json(rule);
  EXPECT_EQ(json["schedule"], "one-cycle");
  EXPECT_EQ(json["objective"], nullptr);
  EXPECT_EQ(from_json<TrainingConfig>(json), rule);
  EXPECT_EQ(refusal<TrainingConfig>(R"({"schedule": "ONE_CYCLE"})"),
            "'schedule' must be one of: constant, cosine, one-cycle");
  EXPECT_EQ(refusal<TrainingConfig>(R"({"schedule": 3})"), "'schedule' must be a string");
}

TEST(WireJson, SpellsTimesInUtc) {
  JobLogsResponse log;
  log.submitted = 1'700'000'000'000;
  EXPECT_EQ(to_json(log)["submitted"], "2023-11-14T22:13:20.000Z");
  EXPECT_EQ(from_json<JobLogsResponse>(to_json(log)), log);
}

TEST(WireJson, NamesThePathOfAnInvalidValue) {
  EXPECT_EQ(refusal<SubmitJobRequest>(R"({"jobid": "j"})"), "'jobid' is unknown");
  EXPECT_EQ(refusal<SubmitJobRequest>(R"({"weight": "7"})"),
            "'weight' must be an integer from -2147483648 to 2147483647");
  EXPECT_EQ(refusal<SubmitJobRequest>(R"({"weight": 2147483648})"),
            "'weight' must be an integer from -2147483648 to 2147483647");
  EXPECT_EQ(refusal<FileManifest>(R"({"extents": [{}, {"chunk": {"bytes": 1.5}}]})"),
            "'extents[1].chunk.bytes' must be an integer from -9223372036854775808 to "
            "9223372036854775807");
  EXPECT_EQ(refusal<FileManifest>(R"({"extents": [{"chunk": {"digest": "0G"}}]})"),
            "'extents[0].chunk.digest' must be pairs of hexadecimal digits (0-9, a-f)");
  EXPECT_EQ(refusal<TrainingConfig>(R"({"numbers": {"learning_rate": "x"}})"),
            "'numbers.learning_rate' must be a number");
  EXPECT_EQ(refusal<SubmitJobRequest>("[]"), "the request must be an object");
}

}  // namespace
}  // namespace gradmill::wire
