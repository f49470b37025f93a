# Benchmark programs, run by scripts/bench. Their ctests only check that they still work.
add_subdirectory(micro)

include_directories("${PROJECT_SOURCE_DIR}/tests")
cmake_path(GET PROJECT_BINARY_DIR FILENAME configuration)

# How the presets were chosen.
add_executable(held_out held_out.cc)
target_link_libraries(held_out PRIVATE gradmill_client gradmill_warnings)
target_compile_definitions(held_out PRIVATE GRADMILL_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# The coordinator without its state directory, as a baseline.
add_executable(forgetful_coordinator
               forgetful_coordinator.cc ../tests/coordinator/service/memory_store.cc)
target_include_directories(forgetful_coordinator PRIVATE "${PROJECT_SOURCE_DIR}/tests")
target_link_libraries(forgetful_coordinator PRIVATE gradmill_coordinator gradmill_common gradmill_warnings)
set_target_properties(forgetful_coordinator PROPERTIES
                      RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bin")

# Prints metrics of a cluster of processes as `key value` lines.
add_executable(cluster_bench cluster_bench.cc byte_relay.cc)
target_link_libraries(cluster_bench PRIVATE gradmill_system gradmill_warnings)
add_test(NAME "${configuration}.cluster_bench_smoke" COMMAND cluster_bench task_overhead_us)
set_tests_properties("${configuration}.cluster_bench_smoke" PROPERTIES LABELS bench TIMEOUT 120
                     PROCESSORS 2 COST 100)

# Prints what predictions cost as `key value` lines.
add_executable(predict_bench predict_bench.cc load_generator.cc)
target_link_libraries(predict_bench PRIVATE gradmill_system gradmill_common gradmill_warnings)
target_compile_definitions(predict_bench PRIVATE GRADMILL_NGINX="${PROJECT_SOURCE_DIR}/build/nginx/nginx")
add_test(NAME "${configuration}.predict_bench_smoke" COMMAND predict_bench predict_p50_us_at_2000)
set_tests_properties("${configuration}.predict_bench_smoke" PROPERTIES LABELS bench TIMEOUT 120
                     PROCESSORS 2)
