# contract_test.cc runs against the back end of the program that includes it.
gradmill_library_test(
  SOURCES contract_test.cc directory_store_test.cc s3_config_test.cc
  LINK gradmill_test_mounts)

# By hand: scripts/support/with-servers --s3 BUILD/tests/blob/blob_s3_test
gradmill_test_program(blob_s3_test SOURCES contract_test.cc s3_store_test.cc LINK gradmill_blob)
add_test(NAME ${configuration}.blob.s3 COMMAND ${with_servers} --s3 $<TARGET_FILE:blob_s3_test>)
add_test(NAME ${configuration}.blob.minio COMMAND ${with_servers} --minio $<TARGET_FILE:blob_s3_test>)
set_tests_properties(${configuration}.blob.s3 ${configuration}.blob.minio PROPERTIES LABELS system COST 10 TIMEOUT 600)
gradmill_suite(faults storage NEEDS seaweedfs TESTS ${configuration}.blob.s3 ${configuration}.blob.minio TARGETS blob_s3_test)

if(NOT GRADMILL_SANITIZE)
  foreach(class IN ITEMS Replication Outages Command)
    add_test(NAME ${configuration}.ha_cluster.${class} COMMAND ${python} -B -m unittest replication_test.${class}
             WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
    set_tests_properties(${configuration}.ha_cluster.${class} PROPERTIES
                         LABELS system COST 50 TIMEOUT 900 PROCESSORS 2
                         ENVIRONMENT "GRADMILL_BIN=${PROJECT_BINARY_DIR}/bin;PYTHONPATH=${PROJECT_SOURCE_DIR}/scripts/support")
    gradmill_suite(faults storage NEEDS seaweedfs TESTS ${configuration}.ha_cluster.${class})
  endforeach()
endif()
