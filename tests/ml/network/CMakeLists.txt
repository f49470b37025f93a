gradmill_library_test(
  SOURCES known_checksums_test.cc)
