gradmill_library_test(
  SOURCES custom_kind_test.cc item_job_test.cc prediction_kind_test.cc progress_test.cc task_test.cc
          training_kinds_test.cc
  LINK gradmill_coordinator_scheduler)
