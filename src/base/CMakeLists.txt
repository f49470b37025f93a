# This file includes Linux headers that conflict with those of the C library.
set_source_files_properties(short_slices.cc TARGET_DIRECTORY gradmill_base_all
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
gradmill_sources(gradmill_base_all
  SOURCES address.cc blob_buffer.cc blob_cache.cc buckets.cc byte_budget.cc check.cc checksum.cc conditions.cc secret_hash.cc
          descriptor.cc digest.cc disk_space.cc durable_file.cc environment.cc event_log.cc json_text.cc keyed_draw.cc number_range.cc plain_text.cc memory_limit.cc processors.cc
          diagnostic.cc list_text.cc mapped_file.cc random_id.cc short_slices.cc spill_file.cc spilled_bytes.cc utc_time.cc
          cache_directory.cc staging_directory.cc
  LINK OpenSSL::Crypto PkgConfig::Utf8proc spdlog::spdlog xxhash)
