gradmill_library_test(
  SOURCES embedding_cache_test.cc folds_test.cc hub_source_test.cc input_monitor_test.cc large_table_test.cc
          local_training_test.cc manifest_test.cc partitions_test.cc strategies_test.cc submission_test.cc
          training_job_test.cc
  # recipe_accuracy and python.test_cluster cover this in the standard suite.
  SLOW *LocalTraining.BeatsTheBaselineOrWarns*)

if(NOT GRADMILL_SANITIZE)  # The full default recipe would take minutes.
  add_test(NAME ${configuration}.recipe_accuracy
           COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/accuracy_test.py ${PROJECT_BINARY_DIR}/bin/gradmill)
  set_tests_properties(${configuration}.recipe_accuracy PROPERTIES LABELS system COST 10 TIMEOUT 300)
endif()
