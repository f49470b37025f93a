// Reader for IDX, the array format of MNIST. A file has two zero bytes, a type code, the number of
// dimensions, the size of each dimension and then the elements. All numbers are big-endian.
#pragma once

#include <string>
#include <string_view>

#include "base/formats/npy_array.h"

namespace gradmill::formats {

/// Returns whether `bytes` starts with the magic number of an IDX file of one to four dimensions.
[[nodiscard]] bool has_idx_magic(std::string_view bytes);

/// Parses an IDX header and describes the array by a NumPy dtype and shape. The elements are not
/// validated. Throws Error(kInvalidInput), prefixed with `what`, if the header is invalid.
[[nodiscard]] NpyArray parse_idx(std::string bytes, const std::string& what);

}  // namespace gradmill::formats
