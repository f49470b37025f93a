# Most tests take longer to compile than to run, so they are not optimised. Directories with
# compute-heavy tests call gradmill_optimise_tests().
set(optimised_debug_flags "${CMAKE_CXX_FLAGS_DEBUG}")
set(CMAKE_CXX_FLAGS_RELEASE "-O0")
string(REPLACE "-O1" "-O0" CMAKE_CXX_FLAGS_DEBUG "${CMAKE_CXX_FLAGS_DEBUG}")
macro(gradmill_optimise_tests)
  set(CMAKE_CXX_FLAGS_RELEASE "-O1 -DNDEBUG")
  set(CMAKE_CXX_FLAGS_DEBUG "${optimised_debug_flags}")
endmacro()

# Reduce compile time: fold trivial calls such as std::move, and disable pointer analysis.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 12)
  add_compile_options(-ffold-simple-inlines -fno-ipa-modref -fno-tree-pta)
endif()

# The interpreter of the virtual environment that scripts/support/install-python-packages creates.
set(python "${PROJECT_SOURCE_DIR}/build/venv/bin/python")
# A command prefix that runs a test with temporary servers; follow it with --postgresql or --s3.
set(with_servers "${python}" -B "${PROJECT_SOURCE_DIR}/scripts/support/with-servers")

# Precompile the headers that most tests include.
file(CONFIGURE OUTPUT headers.cc CONTENT "")
add_library(gradmill_test_headers OBJECT "${CMAKE_CURRENT_BINARY_DIR}/headers.cc")
target_link_libraries(gradmill_test_headers PRIVATE GTest::gmock gradmill_options gradmill_warnings)
set_target_properties(gradmill_test_headers PROPERTIES GRADMILL_NOT_FUZZED ON)
target_precompile_headers(gradmill_test_headers PRIVATE
    <algorithm> <array> <chrono> <condition_variable> <filesystem> <functional> <map> <memory> <mutex>
    <optional> <set> <span> <string> <string_view> <thread> <variant> <vector> <nlohmann/json.hpp> <gmock/gmock.h>)

# gradmill_test_library(NAME SOURCES … LINK …): adds a library shared by several test executables.
function(gradmill_test_library name)
  add_library(${name} STATIC)
  gradmill_sources(${name} ${ARGN})
  gradmill_compile_together(${name})
  target_link_libraries(${name} PUBLIC gradmill_options PRIVATE gradmill_warnings)
endfunction()

# gradmill_test(NAME LABEL SOURCES … LINK …): adds a component's test executable and registers its
# test cases with CTest.
cmake_path(GET PROJECT_BINARY_DIR FILENAME configuration)
function(gradmill_test name label)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINK" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  set_target_properties(${name} PROPERTIES GRADMILL_NOT_FUZZED ON)
  gradmill_compile_together(${name})
  if(CMAKE_CXX_FLAGS_RELEASE STREQUAL "-O0")  # Precompiled headers require the same -O level.
    target_precompile_headers(${name} REUSE_FROM gradmill_test_headers)
  endif()
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/tests")
  target_link_libraries(${name} PRIVATE ${ARG_LINK} GTest::gmock GTest::gtest_main gradmill_options
                        gradmill_warnings)
  # The linker keeps the first copy of each template instantiation, so link the optimised library
  # first. With the tests' unoptimised copies, the scheduler tests take three times as long.
  if(ARG_LINK MATCHES "gradmill_(coordinator|client|engine|node)(;|$)")
    target_link_options(${name} PRIVATE "LINKER:--whole-archive,$<TARGET_FILE:gradmill_${CMAKE_MATCH_1}>,$<TARGET_FILE:gradmill_model>,--no-whole-archive")
  endif()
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
  if(label STREQUAL "system")
    set(cost 10)
    if(GRADMILL_SANITIZE)
      set(processors 2)
    endif()
  endif()
  gtest_discover_tests(${name} TEST_PREFIX "${configuration}." DISCOVERY_MODE PRE_TEST DISCOVERY_TIMEOUT 60
                       PROPERTIES LABELS ${label} TIMEOUT 180 COST ${cost} PROCESSORS ${processors})
endfunction()

add_subdirectory(certificates)
add_subdirectory(mounts)
if(NOT GRADMILL_TESTS STREQUAL "threads")  # Listed early: it has the longest unit test.
  add_subdirectory(engine)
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
if(NOT GRADMILL_TESTS STREQUAL "threads")
  add_subdirectory(base)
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
if(GRADMILL_TESTS STREQUAL "all")
  add_subdirectory(chaos)
endif()
if(GRADMILL_SANITIZE MATCHES fuzzer)
  add_subdirectory(fuzz)
elseif(GRADMILL_TESTS STREQUAL "all")  # On request only: to write seeds or, with Clang, replay inputs.
  add_subdirectory(fuzz EXCLUDE_FROM_ALL)
endif()

if(configuration STREQUAL "release")
  add_test(NAME layering COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/layering.sh ${PROJECT_SOURCE_DIR})
  add_test(NAME format COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/format.sh ${PROJECT_SOURCE_DIR})
  add_test(NAME documentation WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
           COMMAND ${python} -m mkdocs build --strict --site-dir ${PROJECT_BINARY_DIR}/site)
  set_tests_properties(format documentation PROPERTIES COST 10)
  if(TARGET gradmill_kernels_baseline AND NOT GRADMILL_MARCH)
    add_test(NAME older_cpus COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/older_cpus.sh
             ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
    set_tests_properties(older_cpus PROPERTIES LABELS system COST 10 TIMEOUT 300)
  endif()
  add_test(NAME old_models COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/old_models.sh
           ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  add_test(NAME completion COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/completion.sh
           ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  set_tests_properties(completion PROPERTIES LABELS system TIMEOUT 120)
  add_test(NAME man_pages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/man_pages.sh
           ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  set_tests_properties(man_pages PROPERTIES LABELS system TIMEOUT 60)
  add_test(NAME quickstart COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/system/quickstart.sh
           ${PROJECT_SOURCE_DIR})
  set_tests_properties(quickstart PROPERTIES PROCESSORS 2 COST 100 TIMEOUT 300 LABELS system)
endif()
if(configuration STREQUAL "release" AND GRADMILL_TESTS STREQUAL "all")
  add_test(NAME fault_cases COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fault_cases.sh ${PROJECT_SOURCE_DIR}
           ${PROJECT_BINARY_DIR})
  add_test(NAME bench_report COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/bench/report_test.py)
  set_tests_properties(bench_report PROPERTIES LABELS bench TIMEOUT 30)
  add_test(NAME clang-tidy COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py
           ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR})
  # Start two-processor tests first; otherwise two processors are not free at once until the end.
  set_tests_properties(clang-tidy PROPERTIES LABELS analysis PROCESSORS 2 COST 100 TIMEOUT 1800)
endif()
