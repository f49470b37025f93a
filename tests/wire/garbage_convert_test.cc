#include "wire/garbage_convert.h"

#include <chrono>

#include <gtest/gtest.h>

#include "wire/refusals.h"

namespace gradmill::wire {
namespace {

TEST(GarbageConvert, RulesRoundTrip) {
  EXPECT_FALSE(retention_from(to_wire(false, std::nullopt)).has_value());
  EXPECT_TRUE(to_wire(true, std::nullopt).dry_run);
  const CollectGarbageRequest sent =
      to_wire(false, gradmill::Retention{.jobs = 0, .age = std::chrono::milliseconds(5)});
  EXPECT_FALSE(sent.dry_run);
  const auto got = retention_from(sent);
  ASSERT_TRUE(got.has_value());
  EXPECT_EQ(got->jobs, 0U);
  EXPECT_EQ(got->age.count(), 5);
  const InvalidCases<CollectGarbageRequest> invalid_cases = {
      {"must set both the number of jobs and the retention period, or neither",
       [](auto& rule) { rule.keep_jobs = -1; }},
      {"must set both the number of jobs and the retention period, or neither",
       [](auto& rule) { rule.keep_for_ms = -1; }},
      {"the number of jobs to keep", [](auto& rule) { rule.keep_jobs = -2; }},
      {"the retention period", [](auto& rule) { rule.keep_for_ms = -2; }}};
  expect_refusals(sent, invalid_cases, retention_from);
}

}  // namespace
}  // namespace gradmill::wire
