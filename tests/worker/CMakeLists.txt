# One CTest entry, so that the networks are generated once.
gradmill_test_program(worker_test SOURCES pretrained_model_test.cc worker_test.cc LINK gradmill_worker)
set_target_properties(gradmill_worker PROPERTIES GRADMILL_TEST worker_test)
add_test(NAME ${configuration}.worker
         COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/run.sh" "${PROJECT_SOURCE_DIR}" $<TARGET_FILE:worker_test>)
set_tests_properties(${configuration}.worker PROPERTIES LABELS system COST 10 TIMEOUT 300)
