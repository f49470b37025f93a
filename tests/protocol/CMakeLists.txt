gradmill_library_test(
  SOURCES fault_settings_test.cc job_specification_test.cc job_status_test.cc model_name_test.cc prediction_test.cc
          specification_check_test.cc
  LINK gradmill_model)
