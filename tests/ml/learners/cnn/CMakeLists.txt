gradmill_library_test(
  SOURCES cnn_test.cc)
