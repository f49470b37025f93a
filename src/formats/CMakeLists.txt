gradmill_library(gradmill_formats
  SOURCES csv.cc model_file.cc model_tensors.cc natural_order.cc node_list.cc number_field.cc
          row_table.cc shard_blob.cc strict_json.cc text.cc
  LINK gradmill_base gradmill_ml nlohmann_json::nlohmann_json)
# Arrays are both models and tables.
gradmill_library(gradmill_array_formats
  SOURCES idx_array.cc npy_array.cc zip_archive.cc
  LINK gradmill_formats PkgConfig::Libzip)
# Apart, so that only programs that write files for other programs need the libraries for them.
gradmill_library(gradmill_model_formats
  SOURCES model_format.cc npz_file.cc onnx_file.cc
  LINK gradmill_array_formats onnx_proto)
