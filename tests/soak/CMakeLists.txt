add_test(NAME soak COMMAND ${python} -B -u ${CMAKE_CURRENT_SOURCE_DIR}/run.py)
set(modules ${PROJECT_SOURCE_DIR}/scripts/support:${PROJECT_SOURCE_DIR}/tests/ha:${PROJECT_SOURCE_DIR}/python/tests)
# The duration is a setting, and every step has its own timeout.
set_tests_properties(soak PROPERTIES TIMEOUT 0
  ENVIRONMENT "GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin;PYTHONPATH=${modules}:${PROJECT_SOURCE_DIR}/python")
gradmill_suite(faults soak TESTS soak)

add_test(NAME soak_levels COMMAND ${python} -B -m doctest ${CMAKE_CURRENT_SOURCE_DIR}/levels.py)
