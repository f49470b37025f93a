gradmill_test(coordinator_core_test unit
  SOURCES batches_test.cc cluster.cc cluster_checks.cc fair_share_test.cc mix.cc
          model_registry_test.cc node_registry_test.cc node_shares_test.cc policy_test.cc
          result_check_test.cc round_test.cc save_tickets_test.cc scheduler_deaths_test.cc
          scheduler_durability_test.cc scheduler_faults_test.cc scheduler_history_test.cc
          scheduler_jobs_test.cc scheduler_local_faults_test.cc scheduler_local_test.cc
          scheduler_membership_test.cc scheduler_mixes_test.cc scheduler_rounds_test.cc
          scheduler_sharing_test.cc scheduler_small_node_test.cc scheduler_stragglers_test.cc
          scheduler_test.cc scheduler_turns_test.cc scheduler_world_test.cc
  LINK gradmill_coordinator)
