// The rows of a table in JSON.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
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

/// The rows of a request. Those that cannot be predicted hold placeholders.
struct DecodedRows {
  table::CellRows cells;
  std::vector<table::BadRow> bad_rows;
  model::Rows incomplete;  ///< The indices of `bad_rows`.
};

/// Decodes `count` rows, each by calling `add_row`, which appends the row's cells or throws. Only
/// throws if the placeholders would need too much memory. `texts` is [rows, text columns].
[[nodiscard]] DecodedRows decode_rows(
    std::size_t count,
    const model::Signature& signature,
    std::span<const std::string> texts,
    const std::function<void(std::size_t row, table::CellRows& to)>& add_row);

/// Decodes rows, each an object keyed by column name or an array in the encoder's column order.
/// `errors` has the rows that are already known to be bad.
[[nodiscard]] DecodedRows rows_in(const nlohmann::json& rows,
                                  const model::Signature& signature,
                                  std::span<const std::string> texts = {},
                                  const std::map<std::size_t, std::string>& errors = {});

}  // namespace gradmill::rest
