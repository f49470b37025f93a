# The core needs neither Thrift's headers nor the store's, so that a batch of its own costs little.
add_library(gradmill_core OBJECT
  core/job/unfit_nodes.cc
  core/kinds/batches.cc core/kinds/ensemble.cc core/kinds/prediction.cc core/kinds/training.cc
  core/kinds/workload.cc core/models/model_registry.cc core/nodes/node_names.cc
  core/nodes/node_registry.cc core/nodes/node_views.cc core/policy/load_balancing_policy.cc
  core/policy/policy.cc core/policy/random_policy.cc core/policy/round_robin_policy.cc
  core/round/result_check.cc core/round/round.cc core/round/round_check.cc
  core/round/round_judgement.cc core/scheduler/job_events.cc core/scheduler/job_life.cc
  core/scheduler/job_nodes.cc core/scheduler/kept_slots.cc core/scheduler/node_events.cc
  core/scheduler/placement.cc core/scheduler/save_tickets.cc core/scheduler/scheduler.cc
  core/scheduler/slot_shares.cc core/scheduler/task_events.cc core/scheduler/turns.cc
  core/shares/anticipation.cc core/shares/fair_share.cc core/shares/node_shares.cc core/offer.cc)
gradmill_compile_together(gradmill_core)
target_link_libraries(gradmill_core PRIVATE gradmill_options gradmill_warnings)
gradmill_sources(gradmill_coordinator SOURCES $<TARGET_OBJECTS:gradmill_core>)
gradmill_sources(gradmill_coordinator
  SOURCES service/batch_rows.cc service/coordinator.cc service/coordinator_actions.cc
          service/coordinator_events.cc service/durable_calls.cc service/event_quota.cc
          service/explanation_report.cc service/fault_relay.cc service/blob_repository.cc
          service/job_intake.cc service/job_predictions.cc service/job_removal.cc
          service/job_results.cc service/garbage_collector.cc
          service/job_service.cc service/journal.cc service/membership.cc
          service/model_building.cc service/model_keeper.cc service/model_report.cc
          service/model_service.cc service/node_report.cc service/node_session.cc
          service/node_sessions.cc service/note_log.cc service/prediction/node_choice.cc
          service/prediction/remote_predictor.cc service/prediction/predictor_nodes.cc
          service/prediction/predictor_trips.cc
          service/prediction/registered_models.cc service/recent_calls.cc
          service/server_work.cc service/shared_scheduler.cc service/sliced_work.cc
          service/statistics/duration_sketch.cc service/statistics/job_recorders.cc
          service/statistics/model_recorders.cc service/statistics/query_recorder.cc
          service/statistics/rate_window.cc service/statistics_report.cc service/status_report.cc
          service/submissions.cc service/task_run.cc service/file_report.cc service/file_stream.cc
  LINK spdlog::spdlog)
add_subdirectory(store)
gradmill_sources(gradmill_coordinator
  SOURCES access/access_list.cc access/accounts.cc access/audit_log.cc access/login_limit.cc access/password.cc
          access/signing_key.cc adapter/checking_processor.cc adapter/coordinator_handler.cc
          adapter/file_handler.cc adapter/thrift_node_link.cc
  LINK PkgConfig::Jwt PkgConfig::Sodium)
add_subdirectory(web)
gradmill_sources(gradmill_coordinator
  SOURCES election/leader_election.cc election/restart.cc election/standby_handler.cc
          command_line/backup_command.cc command_line/command_line.cc command_line/store_location.cc
          composition.cc protection.cc)
gradmill_program(coordinator LINK gradmill_coordinator)
