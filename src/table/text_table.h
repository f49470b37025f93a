// Streaming reader for CSV and other delimited text.
#pragma once

#include "table/byte_input.h"
#include "table/file_table.h"
#include "table/raw_rows.h"

namespace gradmill::table {

/// Parses a delimited text file, holding only the parsed cells and the current chunk in memory.
/// Rereads the input if the first rows suggested the wrong decimal separator. Throws
/// Error(kInvalidInput) with a one-line message that names the file and the problem.
[[nodiscard]] FileTable read_text_table(ByteInput& bytes, DecimalSeparator sign);
/// Parses a delimited text file and also stores in `raw` the original text of each row, plus
/// any column names that are not a row of the result, such as names from a comment.
[[nodiscard]] FileTable read_text_table(ByteInput& bytes, RawRows& raw, DecimalSeparator sign);

}  // namespace gradmill::table
