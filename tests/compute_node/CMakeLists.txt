gradmill_library_test(
  SOURCES fault_calls_test.cc join_plan_test.cc joiner_test.cc load_simulation_test.cc model_cache_test.cc
          thrift_join_link_test.cc worker_test.cc)
