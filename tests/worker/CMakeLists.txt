# One CTest entry, so that the networks are generated once.
add_executable(worker_test pretrained_model_test.cc worker_test.cc)
gradmill_compile_together(worker_test)
target_precompile_headers(worker_test REUSE_FROM gradmill_test_headers)
set_target_properties(worker_test PROPERTIES GRADMILL_NOT_FUZZED ON)
target_include_directories(worker_test PRIVATE "${PROJECT_SOURCE_DIR}/tests")
target_link_libraries(worker_test PRIVATE gradmill_engine GTest::gmock GTest::gtest_main gradmill_options
                      gradmill_warnings)
add_test(NAME ${configuration}.worker
         COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run.sh" "${PROJECT_SOURCE_DIR}" $<TARGET_FILE:worker_test>)
set_tests_properties(${configuration}.worker PROPERTIES LABELS system COST 10 TIMEOUT 300)
