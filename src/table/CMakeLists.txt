find_path(FAST_FLOAT_INCLUDE_DIR fast_float/fast_float.h REQUIRED)
target_include_directories(gradmill_model_rows SYSTEM PUBLIC "${FAST_FLOAT_INCLUDE_DIR}")

gradmill_sources(gradmill_model_rows
  SOURCES cell_text.cc cells.cc date_text.cc notation.cc number_index.cc profile/quantity.cc spellings.cc table.cc
          text_pool.cc words.cc
          encode/compact_row.cc encode/encoder.cc encode/encoder_fit.cc encode/text_features.cc
          profile/column_summary.cc profile/leakage.cc profile/row_order.cc profile/value_counts.cc
          read/array_columns.cc read/array_table.cc byte_input.cc gzip_reader.cc read/source/raw_rows.cc
          read/csv/line_filter.cc read/csv/text_buffer.cc text_input.cc read/csv/text_table.cc
          read/formats/arrow_table.cc
  LINK Iconv::Iconv PkgConfig::Utf8proc ZLIB::ZLIB)
gradmill_sources(gradmill_model_schema
  SOURCES encode/encoder_text.cc encode/input_cells.cc
          profile/column_profile.cc profile/column_roles.cc profile/column_typing.cc profile/distribution.cc profile/diagnostics.cc
          profile/expected_columns.cc profile/label_order.cc profile/schema.cc
          profile/table_codec.cc read/source/file_system.cc read/join_files.cc read/source/names.cc read_options.cc read/read_table.cc
          read/source/lakehouse.cc read/partitions.cc read/table_files.cc
          read/source/decimal_separator.cc read/source/dialect.cc read/csv/preamble.cc read/csv/quoted_lines.cc
          read/formats/file_format.cc read/formats/json_lines.cc read/formats/parquet_writer.cc
          read/formats/parquet_footer.cc read/formats/table_worker.cc read/formats/zipped_input.cc)
