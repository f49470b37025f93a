gradmill_sources(gradmill_model
  SOURCES idx_array.cc natural_order.cc node_list.cc npy_array.cc number_field.cc strict_json.cc text.cc
          zip_archive.cc
  LINK PkgConfig::Libzip)
