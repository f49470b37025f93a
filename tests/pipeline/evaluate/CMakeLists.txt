gradmill_library_test(
  SOURCES promotion_test.cc)
