gradmill_test(coordinator_store_threads_test unit
  SOURCES support.cc threads_test.cc
  LINK gradmill_coordinator gradmill_test_mounts)
if(NOT GRADMILL_TESTS STREQUAL "threads")
  gradmill_test(coordinator_store_test unit
    SOURCES ahead_test.cc crash_test.cc damage_test.cc fits_test.cc full_disk_test.cc garbage_test.cc
            models_test.cc moved_in_test.cc neighbours_test.cc passing_errors_test.cc
            predictions_test.cc refusal_test.cc registry_history_test.cc round_trip_test.cc
            stored_texts_test.cc support.cc uploads_test.cc
    LINK gradmill_coordinator gradmill_test_mounts)
endif()
