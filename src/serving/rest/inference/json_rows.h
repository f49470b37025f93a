// The rows of a table in JSON.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "model/signature.h"

namespace gradmill::rest {

// All functions throw Error(kInvalidInput), naming the row or column.

/// The maximum size of a prediction request, and the factor by which parsing may expand it.
inline constexpr std::uint64_t kRowsBytesMax = 8 << 20;
inline constexpr std::uint64_t kParsedFactor = 20;

/// Converts a JSON scalar to a cell. Null is a missing value; strings are parsed like CSV fields.
[[nodiscard]] table::Cell cell_in(const nlohmann::json& value,
                                  const table::EncodedColumn& column,
                                  const table::Header& header,
                                  table::TextPool& texts);
/// Decodes rows, each an object keyed by column name or an array in the encoder's column order.
[[nodiscard]] table::CellRows rows_in(const nlohmann::json& rows, const table::Encoder& encoder);

/// Returns a value that the column always accepts: missing if it can be imputed, otherwise 0.
[[nodiscard]] nlohmann::json placeholder_value(const table::EncodedColumn& column);

/// Like rows_in(), but builds a table, in which the rows that cannot be decoded are bad rows.
/// Throws if these are more than a quarter. `texts` is [rows, the signature's text columns].
[[nodiscard]] table::Table table_in(const nlohmann::json& rows,
                                    const model::Signature& signature,
                                    std::span<const std::string> texts);

}  // namespace gradmill::rest
