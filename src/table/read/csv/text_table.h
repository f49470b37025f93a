// Streaming reader for CSV and other delimited text.
#pragma once

#include "table/byte_input.h"
#include "table/read/source/file_table.h"
#include "table/read/source/raw_rows.h"

namespace gradmill::table {

/// Parses a delimited text file in one pass, holding only the parsed cells and the current chunk in
/// memory. If `raw` is not null, it receives the original text of each row, and any column names
/// that are not a row of the result, such as names from a comment. Throws Error(kInvalidInput) with
/// a one-line message that names the file and the problem.
[[nodiscard]] FileTable read_text_table(ByteInput& bytes,
                                        const ReadOptions& options,
                                        RawRows* raw = nullptr);

/// Like read_text_table(), for a worksheet as CSV, in which only text cells quote their numbers.
[[nodiscard]] FileTable read_worksheet_table(ByteInput& bytes, ReadOptions options, RawRows* raw);

/// What the start of a text file says about its rows.
struct TextLayout {
  Dialect dialect;
  std::uint64_t width = 0;
  bool has_comments = false;
  std::uint64_t first_line = 1;  ///< Of the first row, which may be a header.
};

/// Like read_text_table(), but stops after `rows` rows and describes them in `layout`. The notes
/// are only about the layout.
[[nodiscard]] FileTable read_text_start(ByteInput& bytes,
                                        const ReadOptions& options,
                                        std::size_t rows,
                                        TextLayout& layout);

/// Parses rows with a known `layout`. `bytes` must be UTF-8 and start with an extra line feed,
/// so that no row is taken for a file signature. `lines` receives the line number of each row.
[[nodiscard]] FileTable read_text_rows(ByteInput& bytes,
                                       const ReadOptions& options,
                                       const TextLayout& layout,
                                       std::vector<std::uint64_t>& lines);

}  // namespace gradmill::table
