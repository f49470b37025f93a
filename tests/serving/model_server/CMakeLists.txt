gradmill_library_test(
  SOURCES model_source_test.cc)
