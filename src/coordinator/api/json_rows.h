// The rows of a table in JSON.
#pragma once

#include <cstdint>
#include <vector>

#include <nlohmann/json.hpp>

#include "table/encode/encoder.h"

namespace gradmill::coordinator::web {

// All functions throw Error(kInvalidInput), naming the row or column.

/// The maximum size of a prediction request, and the factor by which parsing may expand it.
inline constexpr std::uint64_t kRowsBytesMax = 8 << 20;
inline constexpr std::uint64_t kParsedFactor = 20;

/// Converts a JSON scalar to a cell. Null is a missing value; strings are parsed like CSV fields.
[[nodiscard]] table::Cell cell_in(const nlohmann::json& value,
                                  const table::EncodedColumn& column,
                                  const table::TextFormat& format,
                                  table::TextPool& texts);
/// Decodes rows, each an object keyed by column name or an array in the encoder's column order.
[[nodiscard]] table::CellRows rows_in(const nlohmann::json& rows, const table::Encoder& encoder);

/// Returns a value that the column always accepts: missing if it can be imputed, otherwise 0.
[[nodiscard]] nlohmann::json placeholder_value(const table::EncodedColumn& column);

/// Replaces the rows that cannot be encoded with placeholders and returns their indices. Does
/// nothing if more than a quarter are invalid, which suggests the wrong table.
[[nodiscard]] std::vector<std::uint32_t> replace_invalid_rows(nlohmann::json& rows,
                                                              const table::Encoder& encoder);

}  // namespace gradmill::coordinator::web
