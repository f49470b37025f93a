gradmill_test(program_test unit
  SOURCES arguments_test.cc completion_test.cc plain_output_test.cc thread_options_test.cc
          configuration_test.cc process_test.cc tls_options_test.cc
  LINK gradmill_common)
