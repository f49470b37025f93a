gradmill_sources(gradmill_common
  SOURCES model_file.cc model_tensors.cc natural_order.cc node_list.cc number_field.cc
          shard_blob.cc strict_json.cc text.cc)
# The array formats are used both for models and for tables.
gradmill_sources(gradmill_engine
  SOURCES idx_array.cc npy_array.cc npz_file.cc zip_archive.cc
  LINK PkgConfig::Libzip)
