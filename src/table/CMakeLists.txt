find_path(FAST_FLOAT_INCLUDE_DIR fast_float/fast_float.h REQUIRED)
target_include_directories(gradmill_model SYSTEM PUBLIC "$<BUILD_INTERFACE:${FAST_FLOAT_INCLUDE_DIR}>")

gradmill_sources(gradmill_model
  SOURCES array_columns.cc array_table.cc byte_input.cc cell_text.cc cells.cc column_summary.cc date_text.cc
          decimal_separator.cc dialect.cc encoder.cc encoder_fit.cc encoder_text.cc join_files.cc names.cc
          preamble.cc quoted_lines.cc read_table.cc row_order.cc schema.cc diagnostics.cc table.cc
          text_input.cc text_pool.cc text_table.cc value_counts.cc raw_rows.cc gzip_reader.cc
          compact_row.cc text_features.cc read_options.cc
          formats/arrow_table.cc formats/file_format.cc formats/json_lines.cc formats/parquet_writer.cc
          formats/table_worker.cc formats/zipped_input.cc
  LINK PkgConfig::Utf8proc ZLIB::ZLIB)
