gradmill_library_test(
  SOURCES compact_test.cc predictor_test.cc)
