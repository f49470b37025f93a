// Converts NumPy and IDX arrays to table columns.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/formats/npy_array.h"
#include "table/table.h"

namespace gradmill::table {

/// Callback that appends the next chunk of a file to its argument. Returns false at end of file.
using ChunkSource = std::function<bool(std::string&)>;

/// Converts an array of shape [rows, ...] to columns, flattening the trailing axes in C order.
///
/// `array` holds the parsed header and the start of the data; the remainder is streamed from
/// `rest`. Supports Boolean, integer, float and string elements in either byte order. Throws
/// Error(kInvalidInput), prefixed with `what`, if the dtype is unsupported, the array is empty, or
/// the data size does not match the shape.
[[nodiscard]] std::vector<Column> columns_of_array(formats::NpyArray array,
                                                   const ChunkSource& rest,
                                                   const std::string& what);

}  // namespace gradmill::table
