// The rows of a table in JSON.
#pragma once

#include <cstdint>
#include <vector>

#include <nlohmann/json.hpp>

#include "table/encoder.h"

namespace gradmill::coordinator::web {

// All that reads throws Error(kInvalidInput) that names the culprit.

/// Most bytes of a request for predictions, and how many times as many it may take once it is
/// parsed.
inline constexpr std::uint64_t kRowsBytesMax = 8 << 20;
inline constexpr std::uint64_t kParsedFactor = 20;

/// A number; a gap for null; a string, true and false as they would be read from a file.
[[nodiscard]] table::Cell cell_in(const nlohmann::json& value,
                                  const table::EncodedColumn& column,
                                  table::TextPool& texts);
/// Each of `rows` is an object by the names of columns, or a list in the order of the encoder's.
[[nodiscard]] table::CellRows rows_in(const nlohmann::json& rows, const table::Encoder& encoder);

/// One that the column takes: a gap, or 0 where it takes none.
[[nodiscard]] nlohmann::json sound_value(const table::EncodedColumn& column);

/// Puts a sound row in the place of those with a cell that the encoder cannot take, and returns
/// their places; none if they are more than a quarter, and so rather of another table.
[[nodiscard]] std::vector<std::uint32_t> replace_odd_rows(nlohmann::json& rows,
                                                          const table::Encoder& encoder);

}  // namespace gradmill::coordinator::web
