gradmill_library(
  USES base/program serving/model_server client/sdk
  LINK gradmill_wire_types
  COLD composition.cc commands/backup_commands.cc commands/cluster_bootstrap.cc commands/commands.cc
       commands/completion.cc commands/describe_command.cc commands/enrollment_commands.cc commands/evaluate_command.cc
       commands/explain_command.cc commands/fault_commands.cc commands/file_commands.cc commands/garbage_command.cc
       commands/job_commands.cc commands/job_control.cc commands/job_following.cc commands/job_logs.cc
       commands/job_profile.cc commands/job_reference.cc commands/job_scheduling.cc commands/local_job.cc
       commands/local_node.cc commands/log_pipe.cc commands/model_commands.cc commands/model_replacement.cc
       commands/model_source.cc commands/node_commands.cc commands/predict_command.cc commands/prediction_fetching.cc
       commands/prediction_input.cc commands/prediction_job.cc commands/prediction_output.cc commands/query_commands.cc
       commands/quick_exit.cc commands/samples_command.cc commands/serve_command.cc commands/staging.cc
       commands/submission.cc commands/token_commands.cc commands/training_command.cc commands/up_command.cc
       commands/user_commands.cc
       report/attribution_tables.cc report/candidate_table.cc report/ensemble_profile.cc report/evaluation_tables.cc
       report/explanation_table.cc report/fault_table.cc report/file_tables.cc report/formatting.cc report/job_tables.cc
       report/json_output.cc report/metric_output.cc report/model_output.cc report/model_tables.cc report/node_tables.cc
       report/output_file.cc report/prediction_report.cc report/profile.cc report/profile_table.cc report/progress.cc
       report/report.cc report/schema_table.cc report/statistics_tables.cc report/table.cc report/training_summary.cc
       report/transfer_bar.cc request/command.cc request/common_options.cc request/describe_request.cc
       request/explain_request.cc request/fault_request.cc request/item_options.cc request/job_request.cc
       request/model_request.cc request/node_request.cc request/predict_request.cc request/program_name.cc
       request/row_options.cc request/submit_request.cc request/table_options.cc request/train_request.cc
       request/training_options.cc)
gradmill_program(client gradmill_client)

# Makes the client load a library on its first call, through the stubs in a source file.
function(gradmill_delay_load stubs library)
  execute_process(COMMAND "${CMAKE_COMMAND}" -E env LC_ALL=C "${CMAKE_OBJDUMP}" -p "${library}"
                  OUTPUT_VARIABLE headers COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "SONAME +([^\n]+)" line "${headers}")
  target_sources(client PRIVATE ${stubs})
  set_source_files_properties(${stubs} PROPERTIES COMPILE_DEFINITIONS GRADMILL_SONAME="${CMAKE_MATCH_1}")
endfunction()

get_target_property(curl_library CURL::libcurl LOCATION)
gradmill_delay_load(delay_load/curl.cc "${curl_library}")
gradmill_delay_load(delay_load/xgboost.cc "${pkgcfg_lib_Xgboost_xgboost}")
target_link_libraries(client PRIVATE CURL::libcurl PkgConfig::Xgboost ${CMAKE_DL_LIBS})

# `gradmill` is the user-facing name of the client.
add_custom_command(TARGET client POST_BUILD VERBATIM
  COMMAND "${CMAKE_COMMAND}" -E create_symlink client "${PROJECT_BINARY_DIR}/bin/gradmill")
