gradmill_library_test(
  SOURCES blob_repository_test.cc bounds_test.cc concurrency_test.cc coordinator_service_test.cc custom_learner_test.cc
          durability_test.cc durable_registry_test.cc ensemble_jobs_test.cc event_quota_test.cc fault_relay_test.cc
          interrupted_reading_test.cc job_computations_test.cc job_results_test.cc journal_test.cc membership_test.cc
          model_report_test.cc node_session_test.cc prediction_jobs_test.cc repeated_calls_test.cc retention_test.cc
          small_cache_test.cc status_report_test.cc store_outage_test.cc task_run_test.cc upload_leases_test.cc
          memory_store.cc
  LINK gradmill_compute_node gradmill_coordinator_adapter gradmill_coordinator_store)
