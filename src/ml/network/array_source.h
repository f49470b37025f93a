// Feeds the caller's arrays to the kernel, and computes the output layer and its loss.
#pragma once

#include <cstdint>
#include <span>

#include "gradmill/network_types.h"
#include "ml/gradient/batch_kernel.h"

namespace gradmill::ml {

/// Reads validated data in place. Prediction needs only the features. Not thread-safe.
template <class T>
class ArraySource final : public BatchSource<T> {
 public:
  ArraySource(const NetworkSpec& spec, const NetworkData<T>& data);

  void gather(std::span<const std::uint32_t> rows, const UnitPanels<T>& features) override;
  /// Probabilities are clipped to machine epsilon in the loss, but not in its gradient.
  double loss(std::span<const std::uint32_t> rows, const UnitPanels<T>& logits) override;

  /// Converts `logits` to predictions and copies them to `outputs`, [rows, outputs].
  void write_outputs(const UnitPanels<T>& logits, std::size_t rows, T* outputs);
  [[nodiscard]] double total_weight(std::span<const std::uint32_t> rows) const;

 private:
  void activate(const UnitPanels<T>& logits, std::size_t rows);
  double label_loss(std::span<const std::uint32_t> rows, const UnitPanels<T>& outputs);
  double target_loss(std::span<const std::uint32_t> rows, const UnitPanels<T>& outputs);
  void reserve_log_terms(std::size_t count);
  double sum_log_terms(std::size_t count);

  const KernelTable<T>& table_ = kernels().table<T>();
  NetworkData<T> data_;
  OutputActivation activation_;
  std::size_t outputs_;
  AlignedArray<T> scratch_;
  // The loss's terms of the form factor * log(value), collected to vectorise the logarithm.
  AlignedArray<T> log_factors_;
  AlignedArray<T> log_values_;
};

template <class T>
[[nodiscard]] T sample_weight(const NetworkData<T>& data, std::size_t row) {
  return data.weights.empty() ? T(1) : data.weights[row];
}

extern template class ArraySource<float>;
extern template class ArraySource<double>;

}  // namespace gradmill::ml
