# Certificates for tests, by the script that people use.
add_library(gradmill_test_certificates STATIC certificates.cc)
target_include_directories(gradmill_test_certificates PUBLIC "${PROJECT_SOURCE_DIR}/tests")
target_link_libraries(gradmill_test_certificates PUBLIC gradmill_net PRIVATE gradmill_test_paths gradmill_warnings)

if(configuration STREQUAL "release")
  add_test(NAME make_certs COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/make_certs_test.sh ${PROJECT_SOURCE_DIR})
  set_tests_properties(make_certs PROPERTIES LABELS unit TIMEOUT 60)
endif()
