gradmill_test(formats_test unit
  SOURCES model_file_test.cc model_members_test.cc other_formats_test.cc natural_order_test.cc
    node_list_test.cc npy_array_test.cc
    shard_blob_test.cc
    text_test.cc 
  LINK gradmill_model)
target_compile_definitions(formats_test PRIVATE GRADMILL_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
