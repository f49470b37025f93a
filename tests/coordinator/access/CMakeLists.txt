gradmill_library_test(
  SOURCES access_list_test.cc accounts_test.cc)
