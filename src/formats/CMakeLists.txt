gradmill_library(gradmill_formats
  SOURCES model_file.cc model_tensors.cc natural_order.cc node_list.cc number_field.cc
          shard_blob.cc strict_json.cc text.cc
  LINK gradmill_base gradmill_ml nlohmann_json::nlohmann_json)
# Arrays are both models and tables.
gradmill_library(gradmill_array_formats
  SOURCES idx_array.cc npy_array.cc zip_archive.cc
  LINK gradmill_formats PkgConfig::Libzip)
# Apart, so that only programs that write files for other programs need the libraries for them.
gradmill_library(gradmill_model_formats
  SOURCES npz_file.cc
  LINK gradmill_array_formats)
