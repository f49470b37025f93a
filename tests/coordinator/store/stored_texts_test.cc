// Texts whose checksum holds and that nobody wrote: numbers that are none of their kind.
#include "coordinator/store/json/stored_texts.h"

#include <cmath>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "coordinator/store/identity.h"
#include "ml/ensemble.h"
#include "ml/other_value.h"

namespace gradmill::coordinator {
namespace {

std::string report_text(const std::string& round, const std::string& seconds) {
  return R"({"round":)" + round + R"(,"seconds":)" + seconds +
         R"(,"aggregate":0,"validate":0,"missing":[)" + round + "]}";
}

TEST(StoredTexts, IntegersAreExact) {
  EXPECT_EQ(report_of(report_text("4294967295", "0")).round, 4'294'967'295U);
  for (const char* const round : {"-1", "1.5", "1.0", "1e300", "4294967296", "true", "null"}) {
    EXPECT_THROW(static_cast<void>(report_of(report_text(round, "0"))), Damage) << round;
  }
  EXPECT_EQ(identity_of(R"({"epoch":18446744073709551615})").epoch, UINT64_MAX);
  for (const char* const epoch : {"-1", "1e300", "18446744073709551616"}) {
    EXPECT_THROW(static_cast<void>(identity_of(R"({"epoch":)" + std::string(epoch) + "}")), Damage)
        << epoch;
  }
}

TEST(StoredTexts, SignedIntegersAreExact) {
  const auto event = [](const std::string& time) {
    return event_of(
        R"({"sequence":1,"warning":false,"event":"","node":"","reason":"","message":"",)"
        R"("time_ms":)" +
        time + "}");
  };
  EXPECT_EQ(event("-9223372036854775808").time_ms, INT64_MIN);
  EXPECT_EQ(event("9223372036854775807").time_ms, INT64_MAX);
  EXPECT_THROW(event("9223372036854775808"), Damage);
  EXPECT_THROW(event("0.5"), Damage);
}

TEST(StoredTexts, OtherNumbersAreNumbers) {
  EXPECT_EQ(report_of(report_text("1", "2")).seconds, 2);
  EXPECT_EQ(report_of(report_text("1", R"("-inf")")).seconds, -HUGE_VAL);
  for (const char* const seconds : {R"("much")", "true", "[]", "1e999"}) {
    EXPECT_THROW(static_cast<void>(report_of(report_text("1", seconds))), Damage) << seconds;
  }
}

Definition by_batches() {
  auto job = std::make_shared<JobSpecification>();
  job->training().rule = {.topology = {{2, 3}},
                          .optimizer = ml::Optimizer::kMomentum,
                          .learning_rate = 1,
                          .steps_per_round = 1,
                          .batch_size = 1};
  job->training().rounds = 1;
  job->shards = job->training().validation = {{sha256("shard"), 1}};
  Definition definition;
  definition.number = 1;
  definition.job = "j";
  definition.specification = std::move(job);
  definition.shard_rows = {1};
  return definition;
}

TEST(StoredTexts, HaveEveryHyperparameter) {
  for (const ml::Hyperparameter& one : ml::hyperparameters()) {
    Definition definition = by_batches();
    JobSpecification job = *definition.specification;
    ml::TrainingRule rule = job.training().rule;
    ml::set_other_value(one, rule);
    if (rule.members > 0) {
      job.training() = {};
      job.training().rounds = ml::fit_count(rule);
      job.shards = std::vector(ml::fit_count(rule), job.shards.front());
    }
    job.training().rule = rule;
    definition.specification = std::make_shared<const JobSpecification>(job);
    if (one.applies_to(job.training().rule.optimizer)) {
      EXPECT_EQ(definition_of(text_of(definition)).specification->training().rule,
                job.training().rule)
          << one.name;
    }
  }
}

TEST(StoredTexts, OfOlderProgramsLackTheNewerHyperparameters) {
  const Definition definition = by_batches();
  std::string text = text_of(definition);
  const std::string number = R"("label_smoothing":0.0,)";
  ASSERT_NE(text.find(number), std::string::npos) << text;
  text.erase(text.find(number), number.size());
  EXPECT_EQ(definition_of(text).specification->training().rule,
            definition.specification->training().rule);
}

}  // namespace
}  // namespace gradmill::coordinator
