gradmill_library_test(
  SOURCES command_test.cc completion_test.cc fault_commands_test.cc fault_request_test.cc job_commands_test.cc
          json_test.cc local_commands_test.cc model_commands_test.cc model_output_test.cc node_commands_test.cc
          output_file_test.cc predict_command_test.cc prediction_job_test.cc profile_test.cc progress_test.cc
          report_test.cc request_test.cc statistics_commands_test.cc text_test.cc training_command_test.cc)
