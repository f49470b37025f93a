// Streaming reader for CSV and other delimited text.
#pragma once

#include "table/read/byte_input.h"
#include "table/read/file_table.h"
#include "table/read/raw_rows.h"

namespace gradmill::table {

/// Parses a delimited text file in one pass, holding only the parsed cells and the current chunk in
/// memory. If `raw` is not null, it receives the original text of each row, and any column names
/// that are not a row of the result, such as names from a comment. Throws Error(kInvalidInput) with
/// a one-line message that names the file and the problem.
[[nodiscard]] FileTable read_text_table(ByteInput& bytes,
                                        const ReadOptions& options,
                                        RawRows* raw = nullptr);

}  // namespace gradmill::table
