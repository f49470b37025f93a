find_path(FAST_FLOAT_INCLUDE_DIR fast_float/fast_float.h REQUIRED)
target_include_directories(gradmill_model_rows SYSTEM PUBLIC "${FAST_FLOAT_INCLUDE_DIR}")

gradmill_sources(gradmill_model_rows
  SOURCES array_columns.cc array_table.cc byte_input.cc cell_text.cc cells.cc column_summary.cc compact_row.cc
          date_text.cc encoder.cc encoder_fit.cc gzip_reader.cc raw_rows.cc table.cc text_features.cc text_input.cc
          text_pool.cc text_table.cc value_counts.cc formats/arrow_table.cc
  LINK PkgConfig::Utf8proc ZLIB::ZLIB)
gradmill_sources(gradmill_model_schema
  SOURCES decimal_separator.cc diagnostics.cc dialect.cc encoder_text.cc join_files.cc names.cc preamble.cc
          quoted_lines.cc read_options.cc read_table.cc row_order.cc schema.cc formats/file_format.cc
          formats/json_lines.cc formats/parquet_writer.cc formats/table_worker.cc formats/zipped_input.cc)
