gradmill_library_test(
  SOURCES option_table_test.cc preset_test.cc)
