// Cache-line-aligned arrays, as required by the kernels' SIMD loads and stores.
#pragma once

#include <cstddef>
#include <memory>
#include <new>
#include <span>

#include "ml/numerics/isa.h"

namespace gradmill::ml {

/// The number of elements of type T in one 64-byte SIMD vector.
template <class T>
inline constexpr std::size_t kLanes = kLaneBytes / sizeof(T);

/// Rounds `size` up to a multiple of `step`.
[[nodiscard]] constexpr std::size_t rounded_up(std::size_t size, std::size_t step) {
  return (size + step - 1) / step * step;
}

/// A fixed-size array of T, zeroed, aligned to 64 bytes. Movable; not thread-safe.
template <class T>
class AlignedArray {
 public:
  AlignedArray() = default;
  explicit AlignedArray(std::size_t size)
      : data_(static_cast<T*>(::operator new(size * sizeof(T), std::align_val_t{kLaneBytes}))),
        size_(size) {
    std::uninitialized_value_construct_n(data_.get(), size);
  }
  /// Allocates `size` elements without initialising them. The caller must write before reading.
  [[nodiscard]] static AlignedArray uninitialized(std::size_t size) {
    AlignedArray array;
    array.data_.reset(
        static_cast<T*>(::operator new(size * sizeof(T), std::align_val_t{kLaneBytes})));
    std::uninitialized_default_construct_n(array.data_.get(), size);
    array.size_ = size;
    return array;
  }
  [[nodiscard]] T* data() { return data_.get(); }
  [[nodiscard]] const T* data() const { return data_.get(); }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::span<T> span() { return {data_.get(), size_}; }

 private:
  struct Release {
    void operator()(T* data) const { ::operator delete(data, std::align_val_t{kLaneBytes}); }
  };
  std::unique_ptr<T, Release> data_;
  std::size_t size_ = 0;
};

}  // namespace gradmill::ml
