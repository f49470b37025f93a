// NumPy's .npy format: a magic string, a version, a Python dict literal and then the elements.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::formats {

/// A NumPy or IDX array file with a parsed header. The elements have not been validated.
struct NpyArray {
  /// The array file's contents, or only its first bytes if the rest is streamed.
  std::string bytes;
  std::size_t header_bytes = 0;      ///< The byte offset of the first array element in the file.
  std::string dtype;                 ///< The NumPy type string, such as "<f4".
  std::vector<std::uint64_t> shape;  ///< The size of each dimension; empty for a scalar.
  bool is_fortran_order = false;     ///< True if the elements are in column-major order.

  [[nodiscard]] std::string_view data() const {
    return std::string_view(bytes).substr(header_bytes);
  }
};

/// Returns a version 1.0 .npy header for a row-major array, padded to a multiple of 64 bytes.
[[nodiscard]] std::string npy_header(const std::string& dtype,
                                     const std::vector<std::uint64_t>& shape);

/// Parses the header of a .npy file of version 1.0 to 3.0.
///
/// Throws Error(kInvalidInput), prefixed with `what`, if the header is malformed or longer than
/// 10,000 bytes, or the dtype is structured.
[[nodiscard]] NpyArray parse_npy(std::string bytes, const std::string& what);

/// Returns the data size in bytes implied by the array's shape. Throws Error(kInvalidInput),
/// prefixed with `what`, if the size overflows 64 bits.
[[nodiscard]] std::uint64_t expected_data_bytes(const NpyArray& array,
                                                std::uint64_t element_bytes,
                                                const std::string& what);

/// Throws Error(kInvalidInput), prefixed with `what`, if an array's data size is not as expected.
void check_data_bytes(std::uint64_t actual, std::uint64_t needed, const std::string& what);

/// Throws Error(kInvalidInput), prefixed with `what`, unless the array's data has exactly the size
/// implied by its shape and `element_bytes`.
void check_elements(const NpyArray& array, std::uint64_t element_bytes, const std::string& what);

}  // namespace gradmill::formats
