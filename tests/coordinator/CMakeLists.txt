gradmill_library_test(
  SOURCES autoscale/autoscaling_test.cc command_line/command_line_test.cc scheduler/scheduler_fixture.cc)
