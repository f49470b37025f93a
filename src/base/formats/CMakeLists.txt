gradmill_sources(gradmill_model_rows
  SOURCES idx_array.cc npy_array.cc number_field.cc text.cc)
gradmill_sources(gradmill_model_files
  SOURCES natural_order.cc node_list.cc strict_json.cc zip_archive.cc
  LINK PkgConfig::Libzip)
