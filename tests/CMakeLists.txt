find_package(GTest 1.12 REQUIRED)
include(GoogleTest)

# Most tests take longer to compile than to run, so they are not optimised. Directories with
# compute-heavy tests call gradmill_optimise_tests().
set(optimised_debug_flags "${CMAKE_CXX_FLAGS_DEBUG}")
set(CMAKE_CXX_FLAGS_RELEASE "-O0")
string(REPLACE "-O1" "-O0" CMAKE_CXX_FLAGS_DEBUG "${CMAKE_CXX_FLAGS_DEBUG}")
macro(gradmill_optimise_tests)
  set(CMAKE_CXX_FLAGS_RELEASE "-O1 -DNDEBUG")
  set(CMAKE_CXX_FLAGS_DEBUG "${optimised_debug_flags}")
endmacro()
add_compile_options(${GRADMILL_FAST_COMPILE_FLAGS})

# The interpreter of the virtual environment that scripts/support/install-python-packages creates.
set(python "${PROJECT_SOURCE_DIR}/build/venv/bin/python")
# A command prefix that runs a test with temporary servers; follow it with --postgresql or --s3.
set(with_servers "${python}" -B "${PROJECT_SOURCE_DIR}/scripts/support/with-servers")

# ThreadSanitizer runs only the tests that start threads.
string(COMPARE EQUAL "${GRADMILL_SANITIZE}" thread only_threads)

gradmill_precompile(gradmill_test_headers LINK GTest::gmock HEADERS
  <algorithm> <array> <chrono> <condition_variable> <filesystem> <fstream> <functional> <future> <map> <memory> <mutex>
  <optional> <random> <set> <span> <string> <string_view> <thread> <variant> <vector> <nlohmann/json.hpp> <gmock/gmock.h>)
set_target_properties(gradmill_test_headers PROPERTIES GRADMILL_NOT_FUZZED ON)

# gradmill_suite(NAME TESTS … TARGETS …): moves tests from the standard suite to `scripts/test --suite NAME`, which
# selects the label suite:NAME. Only the target suite_NAME builds the TARGETS. Call it after setting other labels.
function(gradmill_suite name)
  cmake_parse_arguments(ARG "" "" "TESTS;TARGETS" ${ARGN})
  if(NOT TARGET suite_${name})
    add_custom_target(suite_${name})
    add_dependencies(suite_${name} client compute_node coordinator)
  endif()
  set_property(TEST ${ARG_TESTS} APPEND PROPERTY LABELS suite:${name})
  foreach(target IN LISTS ARG_TARGETS)
    set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
    add_dependencies(suite_${name} ${target})
  endforeach()
endfunction()

# gradmill_test_library(NAME SOURCES … LINK …): adds a library shared by several test executables.
function(gradmill_test_library name)
  add_library(${name} STATIC)
  gradmill_sources(${name} ${ARGN})
  gradmill_compile_together(${name})
  target_link_libraries(${name} PUBLIC gradmill_options PRIVATE gradmill_warnings)
endfunction()

# gradmill_test_program(NAME SOURCES … LINK …): adds a GoogleTest executable.
function(gradmill_test_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  set_target_properties(${name} PROPERTIES GRADMILL_NOT_FUZZED ON)
  gradmill_compile_together(${name})
  if(CMAKE_CXX_FLAGS_RELEASE STREQUAL "-O0")  # Precompiled headers require the same -O level.
    target_precompile_headers(${name} REUSE_FROM gradmill_test_headers)
  endif()
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/tests")
  gradmill_link(${name} ${ARG_LINK} GTest::gmock GTest::gtest_main gradmill_options gradmill_warnings)
endfunction()

# gradmill_test(NAME LABEL SOURCES … LINK …): adds a GoogleTest executable and registers its test cases with CTest.
cmake_path(GET PROJECT_BINARY_DIR FILENAME configuration)
function(gradmill_test name label)
  gradmill_test_program(${name} ${ARGN})
  # With sanitizers, process start-up takes longer than most unit tests, so run the tests in four
  # shards instead of one process each.
  if(GRADMILL_SANITIZE AND label STREQUAL "unit")
    foreach(part RANGE 3)
      add_test(NAME ${configuration}.${name}.${part} COMMAND ${name} --gtest_brief=1)
      set_tests_properties(${configuration}.${name}.${part} PROPERTIES LABELS unit COST 5 TIMEOUT 600 PROCESSORS 2
                           ENVIRONMENT "GTEST_TOTAL_SHARDS=4;GTEST_SHARD_INDEX=${part};${sanitizer_environment}")
    endforeach()
    return()
  endif()
  # CTest starts the tests with the highest COST first, so that no long test runs last. System tests
  # mostly wait and need only one processor, except under sanitizers.
  set(cost 0)
  set(processors 1)
  set(timeout 180)
  if(label STREQUAL "system")
    set(cost 10)
    set(timeout 900)  # A complete sweep restarts a coordinator more than a hundred times.
    if(GRADMILL_SANITIZE)
      set(processors 2)
    endif()
  endif()
  gtest_discover_tests(${name} TEST_PREFIX "${configuration}." DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60
                       PROPERTIES LABELS ${label} TIMEOUT ${timeout} COST ${cost} PROCESSORS ${processors})
endfunction()

add_subdirectory(certificates)
add_subdirectory(mounts)
if(NOT only_threads)  # Listed early: it has the longest unit test.
  add_subdirectory(pipeline)
endif()
add_subdirectory(blob)
add_subdirectory(job)
add_subdirectory(net/rpc)
add_subdirectory(coordinator/adapter)
add_subdirectory(coordinator/service)
add_subdirectory(coordinator/serving)
add_subdirectory(coordinator/store)
add_subdirectory(compute_node)
add_subdirectory(ml)
add_subdirectory(worker)
add_subdirectory(web)
add_subdirectory(ha)
if(NOT only_threads)
  add_subdirectory(base)
  add_subdirectory(chaos)
  add_subdirectory(client)
  add_subdirectory(coordinator/command_line)
  add_subdirectory(coordinator/scheduler)
  add_subdirectory(model)
  add_subdirectory(model/evaluation)
  add_subdirectory(model/exchange)
  add_subdirectory(net/faults)
  add_subdirectory(model/formats)
  add_subdirectory(base/program)
  add_subdirectory(protocol)
  add_subdirectory(simulation)
  add_subdirectory(system)
  add_subdirectory(table)
  add_subdirectory(wire)
endif()
if(GRADMILL_SANITIZE MATCHES fuzzer)
  add_subdirectory(fuzz)
endif()
if(GRADMILL_PYTHON)
  add_subdirectory(../python/tests python)
  if(NOT GRADMILL_SANITIZE)
    add_subdirectory(corruption)
  endif()
endif()

if(configuration STREQUAL "release")
  add_subdirectory(journeys)
  add_subdirectory(soak)
  add_test(NAME layering COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/layering.sh ${PROJECT_SOURCE_DIR})
  add_test(NAME format COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/format.sh ${PROJECT_SOURCE_DIR})
  set_tests_properties(format PROPERTIES SKIP_RETURN_CODE 77)
  add_test(NAME source_links COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/source_links.py ${PROJECT_SOURCE_DIR})
  add_test(NAME documentation COMMAND ${PROJECT_SOURCE_DIR}/scripts/docs)
  set_tests_properties(format documentation PROPERTIES COST 10)
  if(TARGET gradmill_kernels_avx512)
    add_test(NAME older_cpus COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/older_cpus.sh
             ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
    set_tests_properties(older_cpus PROPERTIES LABELS system COST 10 TIMEOUT 300 SKIP_RETURN_CODE 77)
  endif()
  add_test(NAME completion COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/completion.sh
           ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  set_tests_properties(completion PROPERTIES LABELS system TIMEOUT 120)
  add_test(NAME man_pages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/man_pages.sh
           ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  set_tests_properties(man_pages PROPERTIES LABELS system TIMEOUT 60 SKIP_RETURN_CODE 77)
  add_test(NAME quickstart COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/quickstart.sh
           ${PROJECT_SOURCE_DIR})
  set_tests_properties(quickstart PROPERTIES PROCESSORS 2 COST 100 TIMEOUT 300 LABELS system)
  add_test(NAME fault_cases COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fault_cases.sh ${PROJECT_SOURCE_DIR}
           ${PROJECT_BINARY_DIR})
  add_test(NAME suites COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/suites/check.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})

  add_test(NAME quality WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} COMMAND ${python} -B -m pytest -rxX tests/quality)
  set_tests_properties(quality PROPERTIES TIMEOUT 2400 ENVIRONMENT GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin)
  gradmill_suite(quality TESTS quality)

  add_test(NAME clang-tidy COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py
           ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  set_tests_properties(clang-tidy PROPERTIES PROCESSORS 2 COST 100 TIMEOUT 3600)
  gradmill_suite(lint TESTS clang-tidy)

  add_test(NAME bench_report COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/bench/report_test.py)
  set_tests_properties(bench_report PROPERTIES TIMEOUT 30)
  gradmill_suite(bench TESTS bench_report)
endif()
