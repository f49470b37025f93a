gradmill_library_test(
  SOURCES router_test.cc)
