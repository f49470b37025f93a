gradmill_library(
  USES job
  WARM action.cc attempts.cc capacity.cc data_locality.cc explanation.cc fair_share.cc job_lifecycle.cc job_table.cc
       node_filters.cc node_partition.cc node_table.cc outcomes.cc placement.cc preemption.cc retry_budget.cc
       scheduler.cc task_set.cc policy/load_balancing_policy.cc policy/policy.cc policy/random_policy.cc
       policy/round_robin_policy.cc registry/model.cc registry/model_registry.cc)
