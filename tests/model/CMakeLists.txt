gradmill_test(model_test unit SOURCES model_test.cc ../api/network_test.cc ../api/public_api_test.cc LINK gradmill_pipeline)

if(NOT GRADMILL_SANITIZE)
  add_test(NAME ${configuration}.package COMMAND "${PROJECT_SOURCE_DIR}/tests/api/package_test.sh"
           "${PROJECT_SOURCE_DIR}" "${PROJECT_BINARY_DIR}" "${CMAKE_CXX_COMPILER}")
  set_tests_properties(${configuration}.package PROPERTIES LABELS system COST 10 TIMEOUT 300)
endif()
