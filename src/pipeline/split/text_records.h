// Finds the ends of the records of delimited text, without parsing their values.
#pragma once

#include <cstdint>
#include <string_view>

#include "table/read/csv/text_buffer.h"
#include "table/read/csv/text_table.h"

namespace gradmill::pipeline {

struct RecordSize {
  std::size_t bytes = 0;  ///< 0 if the record is incomplete.
  std::uint64_t lines = 1;
};

/// Measures the first record of `text`.
[[nodiscard]] RecordSize measure_record(std::string_view text, const table::TextLayout& layout);

/// Streams the records of a text file from TextLayout::first_line on. Its arguments must outlive
/// it. Methods throw Error(kInvalidInput) for an unfinished row.
class RecordScanner {
 public:
  RecordScanner(table::ByteInput& input,
                const table::ReadOptions& options,
                const table::TextLayout& layout);

  /// Returns the position of the next record, after decompression and conversion to UTF-8.
  [[nodiscard]] std::uint64_t offset() const { return offset_; }
  [[nodiscard]] std::uint64_t line() const { return buffer_.line(); }
  [[nodiscard]] bool converts() const { return buffer_.input().converts(); }

  /// Returns the next record, which is valid until the next call, or nothing at the end.
  std::string_view next() { return take(/*is_line=*/false); }

  /// Like next(), but skips blank lines.
  std::string_view next_row();

 private:
  std::string_view take(bool is_line);

  std::uint64_t offset_;
  table::TextBuffer buffer_;
  const table::TextLayout& layout_;
  std::size_t taken_ = 0;
};

}  // namespace gradmill::pipeline
