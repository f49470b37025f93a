#include "coordinator/store/codec.h"

#include <cmath>

#include <gtest/gtest.h>

#include "coordinator/store/records.h"
#include "protocol/portfolio_job.h"

namespace gradmill::coordinator::storage {
namespace {

RoundReport report_with(const std::string& key, const std::string& value) {
  return deserialize<RoundReport>("{\"" + key + "\":" + value + "}");
}

TEST(StoreCodec, IntegersAreExact) {
  EXPECT_EQ(report_with("round", "4294967295").round, UINT32_MAX);
  for (const char* const round : {"-1", "1.5", "1.0", "1e300", "4294967296", "true", "null"}) {
    EXPECT_THROW(report_with("round", round), Error) << round;
  }
  EXPECT_EQ(deserialize<JobEvent>(R"({"time_ms":-9223372036854775808})").time_ms, INT64_MIN);
  EXPECT_THROW(std::ignore = deserialize<JobEvent>(R"({"time_ms":9223372036854775808})"), Error);
}

TEST(StoreCodec, BackbonesAreOptional) {
  ModelVersion version = deserialize<ModelVersion>(R"({"model":"old"})");
  EXPECT_FALSE(version.backbone);
  version.backbone = BackboneInfo{InputKind::kTextTable, "hf:owner/name", "commit", 384};
  EXPECT_EQ(deserialize<ModelVersion>(serialize(version)), version);
}

TEST(StoreCodec, UpgradesTheModelVersionsOfRelease02) {
  const auto version = deserialize<ModelVersion>(
      R"({"units":[87,8,2],"activation":"tanh","precision":"float","members":5,)"
      R"("spec_row_width":9})");
  EXPECT_EQ(version.row_width, 9U);
  EXPECT_EQ(version.outputs, 2U);
  EXPECT_EQ(version.members,
            (std::vector<ml::MemberGroup>{
                {"mlp", {"87-8-2", {{"activation", "tanh"}, {"precision", "float"}}}, 5, 1}}));
  EXPECT_EQ(deserialize<ModelVersion>(serialize(version)), version);
  EXPECT_EQ(deserialize<ModelVersion>(R"({"units":[16,2],"spec_row_width":0})").row_width, 16U);
  EXPECT_TRUE(deserialize<ModelVersion>(R"({"units":[],"members":0})").members.empty());
}

TEST(StoreCodec, RenamesTheMacroF1OfRelease02) {
  const std::string rest = R"("labels":["a","b"],"lineage":{"metric":"f1","metrics":{"f1":0.7}}})";
  const ModelLineage old = deserialize<ModelVersion>(R"({"units":[3,2],)" + rest).lineage;
  EXPECT_EQ(old.metric, "f1_macro");
  EXPECT_EQ(old.metrics, (Metrics{{"f1_macro", 0.7}}));
  EXPECT_EQ(deserialize<ModelVersion>('{' + rest).lineage.metric, "f1");
}

TEST(StoreCodec, RealNumbersAreExact) {
  RoundReport report;
  for (const double seconds : {1.0 / 3, 5e-324, HUGE_VAL, -HUGE_VAL}) {
    report.seconds = seconds;
    EXPECT_EQ(deserialize<RoundReport>(serialize(report)).seconds, seconds);
  }
  report.seconds = std::nan("");
  EXPECT_TRUE(std::isnan(deserialize<RoundReport>(serialize(report)).seconds));
  for (const char* const seconds : {R"("much")", "true", "[]", "1e999"}) {
    EXPECT_THROW(report_with("seconds", seconds), Error) << seconds;
  }
}

TEST(StoreCodec, StoresAPortfolio) {
  const JobSpecification job = portfolio_job();
  JobAdded record;
  record.definition.specification = std::make_shared<const JobSpecification>(job);
  const auto stored = deserialize<JobAdded>(serialize(record)).definition.specification;
  EXPECT_EQ(job_digest(*stored), job_digest(job));
  EXPECT_EQ(stored->training().table.warnings, job.training().table.warnings);
  EXPECT_TRUE(stored->training().table.suspects_leak);
}

}  // namespace

}  // namespace gradmill::coordinator::storage
