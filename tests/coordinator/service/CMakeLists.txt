gradmill_test(coordinator_service_test unit
  SOURCES concurrency_test.cc bounds_test.cc coordinator_service_test.cc
          durability_test.cc event_quota_test.cc ensemble_jobs_test.cc fault_relay_test.cc
          journal_test.cc blob_repository_test.cc membership_test.cc memory_store.cc durable_registry_test.cc
          custom_learner_test.cc model_report_test.cc node_session_test.cc small_cache_test.cc
          prediction_jobs_test.cc repeated_calls_test.cc
          interrupted_reading_test.cc job_computations_test.cc job_results_test.cc retention_test.cc
          ../statistics/task_timer_test.cc ../statistics/duration_sketch_test.cc
          ../statistics/query_recorder_test.cc
          status_report_test.cc store_outage_test.cc task_run_test.cc upload_leases_test.cc
  LINK gradmill_coordinator gradmill_node)
