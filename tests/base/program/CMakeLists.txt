gradmill_library_test(
  SOURCES arguments_test.cc completion_test.cc configuration_test.cc plain_output_test.cc process_test.cc
          thread_options_test.cc tls_options_test.cc)
