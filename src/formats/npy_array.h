// One NumPy array as a .npy file: magic, version, a dict as Python writes it, then the elements.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::formats {

/// An array as it was read; its elements are not looked at.
struct NpyArray {
  std::string bytes;                 ///< The file, as far as it was given.
  std::size_t header_bytes = 0;      ///< Where the elements begin.
  std::string dtype;                 ///< As NumPy names it: "<f4".
  std::vector<std::uint64_t> shape;  ///< Empty for a scalar.
  bool is_fortran_order = false;     ///< The first axis runs fastest.

  [[nodiscard]] std::string_view data() const {
    return std::string_view(bytes).substr(header_bytes);
  }
};

/// The bytes before the elements of an array in C order, in version 1.0, padded to 64.
[[nodiscard]] std::string npy_header(const std::string& dtype,
                                     const std::vector<std::uint64_t>& shape);

/// The orders of elements that a caller can deal with.
enum class NpyOrder { kC, kAny };

/// Reads versions 1.0 to 3.0. Throws Error(kInvalidInput) starting with `what` ("m.npz: is not a
/// model: mean") for anything that NumPy would not write, a header of more than 10,000 bytes,
/// dtypes with fields, and an order that is not asked for.
[[nodiscard]] NpyArray parse_npy(std::string bytes,
                                 const std::string& what,
                                 NpyOrder order = NpyOrder::kC);

/// The bytes that the shape asks for. Throws as parse_npy() if no file can hold them.
[[nodiscard]] std::uint64_t bytes_of_shape(const NpyArray& array,
                                           std::uint64_t element_bytes,
                                           const std::string& what);

/// Throws as parse_npy() unless a file holds as many bytes of elements as its shape needs.
void check_data_bytes(std::uint64_t held, std::uint64_t needed, const std::string& what);

/// Throws as parse_npy() unless the elements, of `element_bytes` each, fill the file exactly.
void check_elements(const NpyArray& array, std::uint64_t element_bytes, const std::string& what);

}  // namespace gradmill::formats
