gradmill_test(wire_test unit
  SOURCES response_budget_test.cc exceptions_test.cc fault_convert_test.cc garbage_convert_test.cc
          job_convert_test.cc json_test.cc node_convert_test.cc prediction_convert_test.cc
          scheduling_convert_test.cc status_convert_test.cc task_convert_test.cc
  LINK gradmill_common)
target_compile_definitions(wire_test PRIVATE GRADMILL_IDL="${PROJECT_SOURCE_DIR}/thrift")
