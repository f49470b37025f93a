# Benchmark programs, run by scripts/bench. None is part of the default build. The target `benchmarks` builds
# them all, as the smoke tests of `scripts/test --suite integrations -L bench` require.
add_custom_target(benchmarks)

# gradmill_benchmark(TARGET SOURCE...): a benchmark program, which may include the helpers in tests/.
function(gradmill_benchmark target)
  add_executable(${target} EXCLUDE_FROM_ALL ${ARGN})
  target_link_libraries(${target} PRIVATE gradmill_test_composition gradmill_test_paths gradmill_warnings)
  add_dependencies(benchmarks ${target})
endfunction()

add_subdirectory(micro)
add_subdirectory(scale)

gradmill_benchmark(row_latency workflow/row_latency.cc)
gradmill_link(row_latency gradmill_api)

add_test(NAME bench_tables COMMAND ${PROJECT_SOURCE_DIR}/build/venv/bin/python -B
         ${PROJECT_SOURCE_DIR}/tests/bench/tables_test.py)
set_tests_properties(bench_tables PROPERTIES TIMEOUT 60)
gradmill_suite(integrations bench TARGETS benchmarks TESTS bench_tables)

# These programs start clusters with the library of the system tests.
gradmill_benchmark(forgetful_coordinator training/forgetful_coordinator.cc
                   ../tests/coordinator/service/memory_store.cc)
gradmill_link(forgetful_coordinator gradmill_coordinator)
set_target_properties(forgetful_coordinator PROPERTIES
                      RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bin")

gradmill_benchmark(cluster_bench training/cluster_bench.cc training/byte_relay.cc)
target_link_libraries(cluster_bench PRIVATE gradmill_system)

gradmill_benchmark(predict_bench serving/predict_bench.cc serving/load_generator.cc serving/requests.cc)
gradmill_link(predict_bench gradmill_base_program gradmill_net gradmill_system)

gradmill_benchmark(paired_load serving/paired_load.cc serving/load_generator.cc serving/requests.cc)
gradmill_link(paired_load gradmill_net gradmill_system)

add_test(NAME cluster_bench_smoke COMMAND cluster_bench task_overhead_us)
add_test(NAME predict_bench_smoke COMMAND predict_bench predict_p50_us_at_2000)
set_tests_properties(cluster_bench_smoke predict_bench_smoke PROPERTIES TIMEOUT 120 PROCESSORS 2)
gradmill_suite(integrations bench TARGETS benchmarks TESTS cluster_bench_smoke predict_bench_smoke)
