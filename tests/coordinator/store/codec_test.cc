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
