// An ensemble job that uses every field of a portfolio.
#pragma once

#include "protocol/job_specification.h"

namespace gradmill {

inline JobSpecification portfolio_job() {
  JobSpecification job;
  TrainingPlan& plan = job.training();
  plan.rule = {.topology = {{1, 4, 1}},
               .objective = ml::Objective::kSquaredError,
               .optimizer = ml::Optimizer::kAdam,
               .learning_rate = 0.1,
               .epochs = 2,
               .batch_size = 8,
               .members = 3};
  plan.rule.inputs.fields = {{ml::InputEncoding::kNumber}, {ml::InputEncoding::kEmbedding, 1, 40}};
  plan.portfolio = {{plan.rule}, 2, true, true};
  plan.portfolio.alternatives[0].output = {ml::Link::kLog, 0, 9};
  plan.records_fits = true;
  plan.rounds = ml::fit_count_max(plan.rule, plan.portfolio);
  plan.table.warnings = {"a column reveals the label"};
  plan.table.suspects_leak = true;
  plan.table.split = "time day";
  job.shards.assign(plan.rounds, {sha256("shard"), 1});
  return job;
}

}  // namespace gradmill
