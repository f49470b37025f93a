gradmill_library_test(
  SOURCES model_test.cc evaluation/scores_test.cc evaluation/validation_rows_test.cc exchange/model_format_test.cc
          formats/model_file_test.cc formats/model_members_test.cc formats/natural_order_test.cc
          formats/node_list_test.cc formats/npy_array_test.cc formats/other_formats_test.cc formats/shard_blob_test.cc
          formats/text_test.cc)
