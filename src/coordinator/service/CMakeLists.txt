gradmill_library(
  USES pipeline net coordinator/ports coordinator/statistics
  LINK Boost::headers gradmill_wire_types
  COLD allowed_buckets.cc blob_repository.cc cleanup.cc coordinator.cc coordinator_actions.cc coordinator_events.cc
       direct_access.cc durable_calls.cc durable_registry.cc event_quota.cc fault_relay.cc file_report.cc file_stream.cc
       garbage_collector.cc job_computations.cc job_intake.cc job_predictions.cc job_removal.cc job_results.cc
       job_service.cc journal.cc membership.cc model_building.cc model_report.cc model_service.cc node_report.cc
       node_session.cc node_sessions.cc note_log.cc recent_calls.cc shared_scheduler.cc status_report.cc submissions.cc
       task_run.cc task_transfers.cc upload_tracker.cc)
