// Named arrays, the form in which trained parameters are stored.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace gradmill::ml {

enum class TensorType : std::uint8_t { kFloat, kDouble, kInt32, kByte, kInt64 };

/// Returns the size of one element in bytes.
[[nodiscard]] constexpr std::uint32_t element_bytes(TensorType type) {
  return type == TensorType::kByte                                   ? 1
         : type == TensorType::kDouble || type == TensorType::kInt64 ? 8
                                                                     : 4;
}

/// A non-owning view of a named array.
struct Tensor {
  std::string name;  ///< Printable ASCII, such as "layers.0.bias".
  TensorType type = TensorType::kFloat;
  std::vector<std::uint64_t> shape{};
  std::string_view data{};  ///< Row-major and little-endian. It may be unaligned.

  /// Returns the size of the data in bytes, as the type and shape imply.
  [[nodiscard]] std::uint64_t bytes() const {
    std::uint64_t size = element_bytes(type);
    for (const std::uint64_t extent : shape) {
      size *= extent;
    }
    return size;
  }

  friend bool operator==(const Tensor&, const Tensor&) = default;
};

}  // namespace gradmill::ml
