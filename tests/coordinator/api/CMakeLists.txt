gradmill_library_test(
  SOURCES preparations_test.cc)
