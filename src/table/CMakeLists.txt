gradmill_library(
  USES worker ml
  LINK FastFloat::fast_float Iconv::Iconv PkgConfig::Thrift PkgConfig::Utf8proc ZLIB::ZLIB
  HOT byte_input.cc cell_text.cc cells.cc column_names.cc date_text.cc gzip_reader.cc notation.cc number_index.cc
      separators.cc spellings.cc table.cc text_input.cc text_pool.cc unicode.cc words.cc encode/compact_row.cc
      encode/derived_column.cc encode/encoder.cc encode/encoder_fit.cc encode/text_features.cc
      profile/column_summary.cc profile/leakage.cc profile/quantity.cc profile/row_order.cc profile/separator_choice.cc
      profile/value_counts.cc read/array_columns.cc read/array_table.cc read/csv/line_filter.cc read/csv/text_buffer.cc
      read/csv/text_table.cc read/formats/arrow_table.cc read/source/raw_rows.cc
  WARM read_options.cc encode/encoder_text.cc encode/input_cells.cc profile/column_profile.cc profile/column_roles.cc
       profile/column_typing.cc profile/diagnostics.cc profile/distribution.cc profile/expected_columns.cc
       profile/label_order.cc profile/schema.cc profile/table_codec.cc read/csv/preamble.cc read/csv/quoted_lines.cc
       read/csv/table_start.cc read/formats/file_format.cc read/formats/json_lines.cc read/formats/parquet_footer.cc
       read/formats/parquet_writer.cc read/formats/table_worker.cc read/formats/zipped_input.cc read/join_files.cc
       read/partitions.cc read/read_table.cc read/source/dialect.cc
       read/source/file_system.cc read/source/lakehouse.cc read/source/names.cc read/table_files.cc)
