// Expands compact rows to a network's dense inputs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/input_layout.h"
#include "ml/kernel/kernels.h"
#include "ml/numerics/aligned.h"

namespace gradmill::ml {

/// Computes the dense inputs of an InputLayout, a few rows at a time. Not thread-safe.
template <class T>
class InputExpander {
 public:
  InputExpander(const InputLayout& layout, const Kernels& set);

  /// Returns whether most inputs are bins. expand() then writes the differences of adjacent inputs,
  /// for BatchKernel's summation by parts.
  [[nodiscard]] bool writes_differences() const { return writes_differences_; }

  /// Writes the inputs of row rows[k] of `from` to row k of `to`. `tables` has
  /// InputLayout::statistics_size() values.
  void expand(const CompactRows& from,
              const T* tables,
              std::span<const std::uint32_t> rows,
              UnitPanels<T> to);

 private:
  struct Field {
    InputField field;
    FieldOffsets at;
    AlignedArray<T> edges{};  // See NumberEncoding.
    AlignedArray<T> slopes{};
    std::size_t numbers = 1;  // Adjacent numbers without bins share one Field.
  };

  void expand_numbers(const Field& placed,
                      const CompactRows& from,
                      std::span<const std::uint32_t> rows);
  void expand_field(const Field& placed,
                    const CompactRows& from,
                    const T* tables,
                    std::span<const std::uint32_t> rows);

  const KernelTable<T>& table_;
  std::vector<Field> fields_;  // Only those with dense inputs.
  std::size_t row_width_;
  std::size_t inputs_;
  std::size_t field_statistics_;
  std::size_t cross_inputs_;
  T inverse_clip_;
  bool writes_differences_ = false;
  std::size_t stride_;
  AlignedArray<T> strip_;  // [kLanes][stride_], small enough to stay in the cache.
};

extern template class InputExpander<float>;
extern template class InputExpander<double>;

}  // namespace gradmill::ml
