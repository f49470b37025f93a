find_package(GTest CONFIG REQUIRED)
include(GoogleTest)
cmake_path(GET PROJECT_BINARY_DIR FILENAME configuration)
include(suites/Suites.cmake)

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

# gradmill_test_library(NAME SOURCES … LINK …): adds a library shared by several test executables.
function(gradmill_test_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  gradmill_compile_together(${name})
  target_link_libraries(${name} PUBLIC gradmill_options ${ARG_LINK} PRIVATE gradmill_warnings)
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
  gradmill_link(${name} ${ARG_LINK} gradmill_test_composition gradmill_test_paths GTest::gmock GTest::gtest_main
                gradmill_warnings)
endfunction()

# gradmill_test(NAME LABEL SOURCES … LINK …): adds a GoogleTest executable and registers its test cases with CTest.
# SLOW and SWEEPS take GoogleTest filters. The suite `faults` runs both with every case, and `standard` omits the SLOW.
function(gradmill_test name label)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK;SLOW;SWEEPS" ${ARGN})
  gradmill_test_program(${name} SOURCES ${ARG_SOURCES} LINK ${ARG_LINK})
  # With sanitizers, process start-up takes longer than most unit tests, so run the tests in four
  # shards instead of one process each.
  if(GRADMILL_SANITIZE AND label STREQUAL "unit")
    foreach(part RANGE 3)
      add_test(NAME ${configuration}.${name}.${part} COMMAND ${name} --gtest_brief=1)
      set_tests_properties(${configuration}.${name}.${part} PROPERTIES LABELS unit COST 5 TIMEOUT 600 PROCESSORS 2
                           ENVIRONMENT "GTEST_TOTAL_SHARDS=4;GTEST_SHARD_INDEX=${part}")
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
  set(discovery DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT ${timeout} COST ${cost} PROCESSORS ${processors})
  set(standard "*")
  if(NOT GRADMILL_SANITIZE AND (ARG_SLOW OR ARG_SWEEPS))
    string(JOIN : complete ${ARG_SLOW} ${ARG_SWEEPS})
    gtest_discover_tests(${name} TEST_PREFIX "${configuration}.complete." TEST_FILTER "${complete}" ${discovery}
                         LABELS suite:faults ENVIRONMENT GRADMILL_TEST_STRIDE=1)
    string(JOIN : slow ${ARG_SLOW})
    set(standard "*-${slow}")
  endif()
  gtest_discover_tests(${name} TEST_PREFIX "${configuration}." TEST_FILTER "${standard}" ${discovery} LABELS ${label})
endfunction()

# gradmill_library_test(SOURCES … LINK …): the unit tests of the library with the same folder in src/. The target of
# tests/net/http, for example, is net_http_test. It takes the arguments of gradmill_test().
function(gradmill_library_test)
  file(RELATIVE_PATH folder "${PROJECT_SOURCE_DIR}/tests" "${CMAKE_CURRENT_SOURCE_DIR}")
  gradmill_library_name(library ${folder})
  string(REPLACE / _ name ${folder}_test)
  gradmill_test(${name} unit LINK ${library} ${ARGN})
  set_target_properties(${library} PROPERTIES GRADMILL_TEST ${name})
endfunction()

add_subdirectory(support)
add_subdirectory(certificates)
add_subdirectory(mounts)
if(NOT only_threads)  # Listed early: it has the longest unit test.
  add_subdirectory(pipeline)
endif()
foreach(folder IN ITEMS blob compute_node coordinator/access coordinator/adapter coordinator/api coordinator/service
                        coordinator/serving coordinator/statistics coordinator/store ha job ml ml/learners/trees net
                        net/http web worker)
  add_subdirectory(${folder})
endforeach()
if(NOT only_threads)
  foreach(folder IN ITEMS api base base/program client client/sdk coordinator coordinator/scheduler ml/ensemble
                          ml/learners/cnn ml/learners/mlp ml/network model model/onnx pipeline/evaluate pipeline/options
                          protocol serving/model_server serving/rest simulation system table wire)
    add_subdirectory(${folder})
  endforeach()
endif()
if(NOT GRADMILL_SANITIZE)
  add_subdirectory(chaos)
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
  add_subdirectory(deploy)
  add_subdirectory(journeys)
  add_subdirectory(lint)
  add_subdirectory(soak)
  add_test(NAME source_links COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/source_links.py ${PROJECT_SOURCE_DIR})
  add_test(NAME documentation COMMAND ${PROJECT_SOURCE_DIR}/scripts/docs)
  set_tests_properties(documentation PROPERTIES COST 10)
  # The standard suite runs this only where QEMU is installed, which conda-forge lacks.
  foreach(name IN ITEMS older_cpus older_cpus.installed)
    add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/older_cpus.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
    set_tests_properties(${name} PROPERTIES LABELS system COST 10 TIMEOUT 300 SKIP_RETURN_CODE 77)
  endforeach()
  gradmill_suite(integrations emulation NEEDS debian/qemu-user TESTS older_cpus.installed)
  add_test(NAME completion COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/completion.sh
           ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  set_tests_properties(completion PROPERTIES LABELS system TIMEOUT 120)
  add_test(NAME man_pages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/man_pages.sh
           ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  set_tests_properties(man_pages PROPERTIES LABELS system TIMEOUT 60)
  add_test(NAME quickstart COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/quickstart.sh
           ${PROJECT_SOURCE_DIR})
  set_tests_properties(quickstart PROPERTIES PROCESSORS 2 COST 100 TIMEOUT 300 LABELS system)
  add_test(NAME fault_cases COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fault_cases.sh ${PROJECT_SOURCE_DIR}
           ${PROJECT_BINARY_DIR})
  add_test(NAME suites COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/suites/check.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})

  add_test(NAME quality WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} COMMAND ${python} -B -m pytest -rxX tests/quality)
  set_tests_properties(quality PROPERTIES TIMEOUT 2400 ENVIRONMENT GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin)
  gradmill_suite(quality quality TESTS quality)

  add_test(NAME bench_report COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/bench/report_test.py)
  set_tests_properties(bench_report PROPERTIES TIMEOUT 30)
  gradmill_suite(integrations bench TESTS bench_report)
endif()
