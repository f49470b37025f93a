gradmill_sources(gradmill_cli_commands
  SOURCES composition.cc commands/backup_commands.cc commands/cluster_bootstrap.cc commands/commands.cc
          commands/completion.cc commands/describe_command.cc commands/enrollment_commands.cc
          commands/evaluate_command.cc commands/explain_command.cc commands/fault_commands.cc commands/file_commands.cc
          commands/garbage_command.cc commands/job_commands.cc
          commands/job_control.cc commands/job_following.cc commands/job_logs.cc commands/job_profile.cc
          commands/job_reference.cc commands/job_scheduling.cc commands/local_job.cc commands/local_node.cc
          commands/log_pipe.cc
          commands/model_commands.cc commands/model_replacement.cc commands/model_source.cc
          commands/node_commands.cc commands/predict_command.cc
          commands/prediction_fetching.cc commands/prediction_input.cc commands/prediction_job.cc
          commands/prediction_output.cc commands/query_commands.cc commands/samples_command.cc
          commands/serve_command.cc commands/staging.cc commands/submission.cc commands/token_commands.cc
          commands/training_command.cc commands/up_command.cc commands/user_commands.cc)
gradmill_sources(gradmill_client_support
  SOURCES sdk/adapter/thrift_channel.cc sdk/api/client.cc sdk/api/client_prediction.cc sdk/api/client_training.cc sdk/api/remote_job.cc
          sdk/api/session.cc
          sdk/files/catalog.cc sdk/files/chunk_plan.cc sdk/files/cluster_training.cc sdk/files/download.cc
          sdk/files/input_download.cc sdk/files/local_file.cc sdk/files/model_argument.cc
          sdk/files/model_download.cc sdk/files/upload.cc sdk/link/cluster_buckets.cc sdk/link/cluster_model.cc sdk/link/coordinator_client.cc sdk/link/failover_channel.cc sdk/link/lookups.cc
          sdk/link/promotion.cc sdk/link/retry_timer.cc sdk/login/login.cc sdk/login/own_cluster.cc
          report/attribution_tables.cc report/candidate_table.cc
          report/ensemble_profile.cc report/explanation_table.cc report/fault_table.cc report/file_tables.cc
          report/formatting.cc report/job_tables.cc report/json_output.cc report/output_file.cc
          report/metric_output.cc report/model_output.cc report/model_tables.cc report/node_tables.cc
          report/prediction_report.cc report/profile.cc report/profile_table.cc
          report/progress.cc report/report.cc report/schema_table.cc report/statistics_tables.cc report/table.cc
          report/training_summary.cc
          report/transfer_bar.cc request/command.cc request/common_options.cc request/describe_request.cc
          request/explain_request.cc request/fault_request.cc request/item_options.cc request/job_request.cc
          request/model_request.cc request/node_request.cc request/predict_request.cc
          request/program_name.cc request/row_options.cc request/table_options.cc
          report/evaluation_tables.cc request/submit_request.cc request/train_request.cc request/training_options.cc)
gradmill_program(client gradmill_cli)

# Makes the client load a library on its first call, through the stubs in a source file. A static library is linked as usual.
function(gradmill_delay_load stubs library)
  execute_process(COMMAND "${CMAKE_COMMAND}" -E env LC_ALL=C "${CMAKE_OBJDUMP}" -p "${library}"
                  OUTPUT_VARIABLE headers COMMAND_ERROR_IS_FATAL ANY)
  if(headers MATCHES "SONAME +([^\n]+)")
    target_sources(client PRIVATE ${stubs})
    set_source_files_properties(${stubs} PROPERTIES COMPILE_DEFINITIONS GRADMILL_SONAME="${CMAKE_MATCH_1}")
  endif()
endfunction()

get_target_property(curl_library CURL::libcurl LOCATION)
gradmill_delay_load(delay_load/curl.cc "${curl_library}")
gradmill_delay_load(delay_load/xgboost.cc "${GRADMILL_XGBOOST}")
target_link_options(client PRIVATE LINKER:--as-needed)
target_link_libraries(client PRIVATE ${CMAKE_DL_LIBS})

# `gradmill` is the user-facing name of the client.
add_custom_command(TARGET client POST_BUILD VERBATIM
  COMMAND "${CMAKE_COMMAND}" -E create_symlink client "${PROJECT_BINARY_DIR}/bin/gradmill")
