// An array as an IDX file, the format of MNIST: two zeros, the type, the number of axes, their
// sizes, then the elements, all big-endian.
#pragma once

#include <string>
#include <string_view>

#include "formats/npy_array.h"

namespace gradmill::formats {

[[nodiscard]] bool begins_as_idx(std::string_view bytes);

/// The array in NumPy's terms; its elements are not looked at. Throws Error(kInvalidInput) starting
/// with `what` unless the bytes have a whole header.
[[nodiscard]] NpyArray parse_idx(std::string bytes, const std::string& what);

}  // namespace gradmill::formats
