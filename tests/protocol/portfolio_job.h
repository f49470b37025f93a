// An ensemble job that uses every field of a portfolio.
#pragma once

#include "ml/learners/mlp/mlp_learner.h"
#include "protocol/job_specification.h"

namespace gradmill {

inline JobSpecification portfolio_job() {
  JobSpecification job;
  EnsemblePlan& plan = job.plan.emplace<EnsemblePlan>();
  ml::TrainingConfig rule = {.topology = {{1, 4, 1}},
                             .objective = ml::Objective::kSquaredError,
                             .optimizer = ml::Optimizer::kAdam,
                             .learning_rate = 0.1,
                             .epochs = 2,
                             .batch_size = 8,
                             .members = 3};
  rule.inputs.fields = {{ml::InputEncoding::kNumber}, {ml::InputEncoding::kEmbedding, 1, 40}};
  ml::TrainingConfig other = rule;
  other.output = {ml::Link::kLog, 0, 9};
  plan.portfolio = {ml::mlp_portfolio(std::vector{rule, other, rule}).candidates, 1, 2, true, true};
  plan.table.warnings = {"a column reveals the label"};
  plan.table.suspects_leak = true;
  plan.table.split = "time day";
  job.shards = {{sha256("shard"), 1}};
  return job;
}

}  // namespace gradmill
