gradmill_library_test(
  SOURCES failures_test.cc lifecycle_test.cc model_registry_test.cc node_filters_test.cc node_table_test.cc
          placement_test.cc policy_test.cc sharing_test.cc scheduler_fixture.cc)
