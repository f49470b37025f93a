gradmill_optimise_tests()

# gradmill_fuzz(NAME SOURCES … LINK …): NAME_fuzz, which the suite runs for two minutes.
function(gradmill_fuzz name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_executable(${name}_fuzz ${name}_fuzz.cc ${ARG_SOURCES})
  gradmill_compile_together(${name}_fuzz)
  target_include_directories(${name}_fuzz PRIVATE "${PROJECT_SOURCE_DIR}/tests")
  target_link_libraries(${name}_fuzz PRIVATE ${ARG_LINK} gradmill_test_composition gradmill_options gradmill_warnings)
  target_link_options(${name}_fuzz PRIVATE -fsanitize=fuzzer)
  add_test(NAME fuzz.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run_target.sh
           $<TARGET_FILE:${name}_fuzz> ${CMAKE_CURRENT_SOURCE_DIR}/seeds/${name}
           ${CMAKE_CURRENT_BINARY_DIR}/ctest/${name} 120)
  set_tests_properties(fuzz.${name} PROPERTIES TIMEOUT 300)
  gradmill_suite(asan fuzz TESTS fuzz.${name} TARGETS ${name}_fuzz)
endfunction()

gradmill_fuzz(command_line
  LINK gradmill_client gradmill_coordinator gradmill_compute_node)
gradmill_fuzz(coordinator_processor
  SOURCES connection.cc jobs.cc ../coordinator/service/memory_store.cc
  LINK gradmill_coordinator)
gradmill_fuzz(enrollment LINK gradmill_coordinator)
gradmill_fuzz(http LINK gradmill_net_http)
gradmill_fuzz(job_input LINK gradmill_pipeline)
gradmill_fuzz(json LINK gradmill_coordinator)
gradmill_fuzz(model_file LINK gradmill_wire)
gradmill_fuzz(multipart LINK gradmill_net_http)
gradmill_fuzz(node_list LINK gradmill_wire)
gradmill_fuzz(node_processor SOURCES connection.cc LINK gradmill_compute_node)
gradmill_fuzz(shard_blob LINK gradmill_wire)
gradmill_fuzz(state_files LINK gradmill_coordinator)
gradmill_fuzz(table LINK gradmill_pipeline)

# Run by hand when a format or the protocol changes: make_seeds tests/fuzz/seeds
add_executable(make_seeds EXCLUDE_FROM_ALL make_seeds.cc jobs.cc ../coordinator/store/records.cc)
target_include_directories(make_seeds PRIVATE "${PROJECT_SOURCE_DIR}/tests")
target_link_libraries(make_seeds PRIVATE gradmill_coordinator
                      gradmill_test_composition gradmill_warnings)
