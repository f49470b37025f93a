# The kernel's headers, of which it needs some, contradict those of the C library.
set_source_files_properties(short_slices.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
gradmill_library(gradmill_base
  SOURCES address.cc blob_cache.cc byte_budget.cc check.cc checksum.cc digest.cc durable_file.cc
          event_log.cc keyed_draw.cc number_range.cc plain_text.cc processors.cc random_id.cc
          short_slices.cc utc_time.cc
  LINK OpenSSL::Crypto nlohmann_json::nlohmann_json spdlog::spdlog xxhash)
