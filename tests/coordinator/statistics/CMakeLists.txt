gradmill_library_test(
  SOURCES duration_sketch_test.cc query_recorder_test.cc task_timer_test.cc)
