gradmill_library_test(
  SOURCES adversarial_input_test.cc cells_test.cc dialect_test.cc encoder_test.cc large_table_test.cc
          read_options_test.cc read_table_test.cc schema_test.cc separator_choice_test.cc spellings_test.cc
          table_codec_test.cc table_files_test.cc zip_archive_test.cc)

add_executable(print_table print_table.cc)
target_link_libraries(print_table PRIVATE gradmill_table gradmill_warnings)
add_test(NAME ${configuration}.table_other_readers
         COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/other_readers_test.py
                 $<TARGET_FILE:print_table>)
set_tests_properties(${configuration}.table_other_readers PROPERTIES LABELS system TIMEOUT 120)

add_test(NAME ${configuration}.table_parsing
         COMMAND ${python} -B ${CMAKE_CURRENT_SOURCE_DIR}/parsing_test.py ${PROJECT_BINARY_DIR}/bin/gradmill)
set_tests_properties(${configuration}.table_parsing PROPERTIES LABELS system TIMEOUT 120)
