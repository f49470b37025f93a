gradmill_library(
  LINK fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::Libzip PkgConfig::Utf8proc PkgConfig::Xxhash
       spdlog::spdlog
  HOT address.cc blob_buffer.cc blob_cache.cc buckets.cc byte_budget.cc cache_directory.cc check.cc checksum.cc
      conditions.cc descriptor.cc diagnostic.cc digest.cc disk_space.cc durable_file.cc environment.cc event_log.cc
      json_text.cc keyed_draw.cc list_text.cc mapped_file.cc memory_limit.cc number_range.cc plain_text.cc processors.cc
      random_id.cc secret_hash.cc short_slices.cc spill_file.cc spilled_bytes.cc spool.cc staging_directory.cc
      utc_time.cc formats/idx_array.cc formats/natural_order.cc formats/node_list.cc formats/npy_array.cc formats/number_field.cc
      formats/strict_json.cc formats/text.cc formats/zip_archive.cc)
# This file includes Linux headers that conflict with those of the C library.
set_source_files_properties(short_slices.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
