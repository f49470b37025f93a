gradmill_library_test(
  SOURCES address_test.cc binary_codec_test.cc blob_cache_test.cc byte_budget_test.cc check_test.cc checksum_test.cc
          conditions_test.cc diagnostic_test.cc digest_test.cc durable_file_test.cc event_log_test.cc keyed_draw_test.cc
          lru_cache_test.cc number_range_test.cc number_test.cc plain_text_test.cc processors_test.cc
          spilled_bytes_test.cc)
