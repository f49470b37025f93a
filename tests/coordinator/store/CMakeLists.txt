# Parameterised tests run on each back end whose servers the environment provides. By hand:
# scripts/support/with-servers --postgresql --s3 BUILD/tests/coordinator/store/coordinator_store_test
set(sources concurrency_test.cc fixture.cc records.cc)
if(NOT only_threads)
  list(APPEND sources backup_test.cc blobs_test.cc codec_test.cc contract_test.cc full_disk_test.cc
                      files_test.cc lease_test.cc refusal_test.cc)
endif()
gradmill_library_test(SOURCES ${sources} SWEEPS *CorruptBackup.WithAFlippedBit*
                      LINK gradmill_coordinator_service gradmill_test_mounts)

function(gradmill_store_test name filter)
  add_test(NAME ${configuration}.store.${name}
           COMMAND ${with_servers} ${ARGN} $<TARGET_FILE:coordinator_store_test> --gtest_filter=${filter})
  set_tests_properties(${configuration}.store.${name} PROPERTIES LABELS system COST 20 TIMEOUT 900)
endfunction()

gradmill_store_test(postgresql */postgresql_directory --postgresql)
gradmill_store_test(s3 */*_s3 --postgresql --s3)
gradmill_suite(faults storage NEEDS seaweedfs TESTS ${configuration}.store.s3)
