# The pure core includes neither Thrift nor the store, so it is cheap to compile separately.
add_library(gradmill_core OBJECT
  action.cc attempts.cc capacity.cc explanation.cc fair_share.cc job_lifecycle.cc job_table.cc
  node_filters.cc node_partition.cc node_table.cc outcomes.cc placement.cc preemption.cc
  retry_budget.cc scheduler.cc task_set.cc
  policy/load_balancing_policy.cc policy/policy.cc policy/random_policy.cc
  policy/round_robin_policy.cc ../registry/model.cc ../registry/model_registry.cc)
gradmill_compile_together(gradmill_core)
target_link_libraries(gradmill_core PRIVATE gradmill_options gradmill_warnings fmt::fmt)
