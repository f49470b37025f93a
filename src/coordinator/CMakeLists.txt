add_subdirectory(api)
add_subdirectory(scheduler)
add_subdirectory(serving)
add_subdirectory(store)
gradmill_sources(gradmill_coordinator_service
  SOURCES service/allowed_buckets.cc service/blob_repository.cc service/coordinator.cc service/coordinator_actions.cc
          service/coordinator_events.cc service/durable_calls.cc service/event_quota.cc service/fault_relay.cc
          service/cleanup.cc service/direct_access.cc
          service/file_report.cc service/file_stream.cc service/garbage_collector.cc service/job_computations.cc
          service/job_intake.cc service/job_predictions.cc service/job_removal.cc service/job_results.cc
          service/job_service.cc service/journal.cc service/membership.cc service/model_building.cc
          service/durable_registry.cc service/model_report.cc service/model_service.cc service/node_report.cc
          service/node_session.cc service/node_sessions.cc service/note_log.cc service/recent_calls.cc
          service/shared_scheduler.cc statistics/job_recorders.cc statistics/task_timer.cc
          statistics/statistics_report.cc service/status_report.cc service/submissions.cc service/task_run.cc
          service/task_transfers.cc service/upload_tracker.cc)
gradmill_sources(gradmill_coordinator_serving
  SOURCES adapter/thrift_node_link.cc statistics/duration_sketch.cc statistics/model_recorders.cc
          statistics/query_recorder.cc statistics/rate_window.cc)
gradmill_sources(gradmill_coordinator_store
  SOURCES access/access_list.cc access/accounts.cc access/audit_log.cc access/enrollments.cc access/login_limit.cc
          access/password.cc access/signing_key.cc
  LINK PkgConfig::Sodium)
gradmill_sources(gradmill_coordinator_program
  SOURCES auto_tls.cc autoscaling.cc composition.cc protection.cc adapter/checking_processor.cc
          adapter/coordinator_handler.cc adapter/enrollment_handler.cc adapter/file_handler.cc
          adapter/blob_handler.cc adapter/client_session.cc adapter/cluster_handler.cc adapter/job_handler.cc
          adapter/model_handler.cc adapter/user_handler.cc
          autoscale/autoscaler.cc autoscale/kubernetes.cc autoscale/scaling_policy.cc
          autoscale/slurm.cc command_line/auto_tls_options.cc command_line/autoscale_options.cc
          command_line/backup_command.cc command_line/command_line.cc command_line/store_location.cc
          election/leader_election.cc election/restart.cc election/standby_handler.cc
  LINK CURL::libcurl)
gradmill_program(coordinator gradmill_coordinator)
