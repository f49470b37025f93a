// Tables from CSV and its kin.
#pragma once

#include "table/byte_input.h"
#include "table/file_table.h"
#include "table/written_rows.h"

namespace gradmill::table {

/// Reads all rows, with no more memory than their cells and a piece of the text take. Throws
/// Error(kInvalidInput) with one line that names the file and what is wrong with it. Reads them
/// twice if the first rows have another decimal sign than most.
[[nodiscard]] FileTable read_text_table(ByteInput& bytes, DecimalSign sign);
/// The same, and keeps each row of the result in `written`, with any names that are no row of it.
[[nodiscard]] FileTable read_text_table(ByteInput& bytes, WrittenRows& written, DecimalSign sign);

}  // namespace gradmill::table
