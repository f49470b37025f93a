#include "pipeline/options/preset.h"

#include <set>
#include <string_view>

#include <gtest/gtest.h>

#include "protocol/specification_check.h"

namespace gradmill::pipeline {
namespace {

TEST(Preset, PassesJobValidation) {
  for (const Preset& preset : presets()) {
    JobSpecification job;
    job.rounds()->rule = preset.rule;
    job.rounds()->rule.topology.units = {16};
    job.rounds()->rule.topology.units.insert(
        job.rounds()->rule.topology.units.end(), preset.hidden.begin(), preset.hidden.end());
    job.rounds()->rule.topology.units.push_back(26);
    job.rounds()->server = preset.server;
    job.rounds()->rounds = preset.rounds;
    job.shards = job.training().validation = {{sha256("shard"), 1}};
    EXPECT_NO_THROW(check_specification(job)) << preset.name;
    EXPECT_NE(preset.rule.optimizer, ml::Optimizer::kGd) << preset.name;
  }
}

TEST(Preset, NamesAreUnique) {
  std::set<std::string_view> names;
  for (const Preset& preset : presets()) {
    EXPECT_TRUE(names.insert(preset.name).second) << preset.name;
  }
  EXPECT_EQ(names, (std::set<std::string_view>{"accurate", "fast"}));
}

}  // namespace
}  // namespace gradmill::pipeline
