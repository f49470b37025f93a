gradmill_test(coordinator_core_test unit
  SOURCES ../autoscale/autoscaling_test.cc failures_test.cc lifecycle_test.cc model_registry_test.cc node_filters_test.cc
          node_table_test.cc placement_test.cc policy_test.cc scheduler_fixture.cc sharing_test.cc
  LINK gradmill_coordinator)
