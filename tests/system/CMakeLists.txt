# Real processes, for tests and for bench/, which measures and so takes it optimised.
gradmill_test_library(gradmill_system
  SOURCES cluster.cc process.cc raw_peer.cc
  LINK gradmill_net gradmill_test_paths)
target_include_directories(gradmill_system PUBLIC "${PROJECT_SOURCE_DIR}/tests")
target_compile_options(gradmill_system PRIVATE -O1)
add_dependencies(gradmill_system client compute_node coordinator)

# Preloaded into coordinators, to strike them where they write.
add_library(gradmill_strike_at MODULE strike_at.cc)
target_compile_options(gradmill_strike_at PRIVATE -fno-sanitize=all)
target_link_libraries(gradmill_strike_at PRIVATE gradmill_warnings ${CMAKE_DL_LIBS})

# Preloaded into compute nodes, to end them in the middle of a call.
add_library(gradmill_end_at_result MODULE end_at_result.cc)
target_compile_options(gradmill_end_at_result PRIVATE -fno-sanitize=all)
target_link_libraries(gradmill_end_at_result PRIVATE gradmill_warnings ${CMAKE_DL_LIBS})

# In these, servers lose processes, calls or files, are stopped, crowded or attacked, or speak TLS. What
# memory they then use wrongly only live processes show, so that sanitizers watch them.
set(sources
    chaos_test.cc concurrent_jobs_test.cc crowd_test.cc deaths_test.cc disk_faults_test.cc
    durability_test.cc fault_injection_test.cc faults_test.cc hostile_node_test.cc
    hostile_peers_test.cc job_control_test.cc limits_test.cc membership_test.cc
    prediction_jobs_test.cc straggler_test.cc tables_test.cc tls_test.cc
    unprivileged.cc)
# These are about texts, options, figures and files, whose code runs in unit tests with sanitizers.
if(NOT GRADMILL_SANITIZE)
  list(APPEND sources
       bad_input_test.cc crash_points_test.cc job_verbs_test.cc kernel_choice_test.cc models_test.cc
       prediction_test.cc regression_test.cc scheduling_test.cc state_directory_test.cc
       statistics_test.cc training_test.cc)
endif()
gradmill_test(system_test system
  SOURCES ${sources}
  LINK gradmill_system gradmill_test_certificates gradmill_test_mounts PkgConfig::Sqlite
  SWEEPS *Chaos.ResultIsBitIdentical* *CrashPoints.* *DiskFaults.* *Durability.ResultIsBitIdenticalAfterACrash*
         *Submission.IsIdempotentAcrossACrash*
  # Each comment names the tests that cover the same behaviour in the standard suite.
  SLOW *EigenKernel.MatchesTheErrorOfTheTunedKernel*
       # The same sweeps at the other injection points, including sync_log and write_database:
       *CrashPoints.*/write_log* *DiskFaults.*/write_log*
       # python.test_head_training, and the same sweep at sync_log:
       *OnABackbone/make* *OnABackbone/write* *OnABackbone/rename* *OnABackbone/remove* *OnABackbone/sync_f*
       *OnABackbone/sync_d*
       # Chaos.ResultIsBitIdentical, Faults.NodeKilledAndBackAgain:
       *AllNodes.CrashAndRestart*
       # DurabilityTest:
       *Durability.QueuedJobsKeepTheirOrder* *JobControl.PauseSurvivesARestart*
       # ServiceTest.ServerOptimizerIsIndependentOfFaults:
       *ServerOptimizer.IsReproducibleAfterANodeCrash*
       # Scheduling.LocalModePartitionsNodesAndSurvivesACrash, ConcurrentJobs:
       *Scheduling.GlobalModeSharesNodes*
       # The allocation failures in call_test.cc, parallel_test.cc and task_run_test.cc:
       *Limits.NodeSurvivesATaskThatRunsOutOfMemory*
       # Limits.DescriptorsAreReleased, web.HostileBytes:
       *HostilePeers.TenThousandConnections*)
add_dependencies(system_test gradmill_end_at_result gradmill_strike_at)
