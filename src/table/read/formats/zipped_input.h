// Streams the table in a zip archive. Excel workbooks are zip archives too.
#pragma once

#include <string>

#include "table/byte_input.h"

namespace gradmill::table {

struct ZippedInput {
  ByteInput bytes;
  bool is_worksheet = false;    ///< If true, `bytes` is UTF-8 CSV with commas and decimal points.
  std::string hidden_sheets{};  ///< Lists those with data, if no sheet was named.
};

/// Opens the only table file of an archive, or a worksheet of a workbook. `sheet` may be empty if
/// only one visible sheet has data. Throws Error(kInvalidInput) if the choice is ambiguous, or if
/// the archive is corrupt or a zip bomb.
[[nodiscard]] ZippedInput open_zipped(ByteInput& archive, const std::string& sheet);

}  // namespace gradmill::table
