gradmill_library_test(
  SOURCES exceptions_test.cc fault_convert_test.cc garbage_convert_test.cc job_convert_test.cc json_test.cc
          node_convert_test.cc prediction_convert_test.cc response_budget_test.cc scheduling_convert_test.cc
          status_convert_test.cc task_convert_test.cc)
