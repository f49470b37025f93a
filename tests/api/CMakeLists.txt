gradmill_library_test(
  SOURCES network_test.cc public_api_test.cc)

if(NOT GRADMILL_SANITIZE)
  add_test(NAME ${configuration}.package COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/package_test.sh"
           "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" "${CMAKE_CXX_COMPILER}")
  set_tests_properties(${configuration}.package PROPERTIES LABELS system COST 10 TIMEOUT 300)
endif()
