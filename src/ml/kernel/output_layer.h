// Output activations and logarithmic losses for ml/network.
#pragma once

#include "ml/kernel/unit_tiles.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// Applies softmax in place to `strip`, [units][SIMD width], which has one sample per lane.
template <class T>
[[gnu::always_inline]] inline void softmax_of_strip(T* strip, std::size_t units) {
  using V = Lanes<T>;
  T* const end = strip + units * V::kCount;
  V top = V::load(strip);
  for (T* at = strip; at < end; at += V::kCount) {
    top = max(top, V::load(at));
  }
  V sum = V::zero();
  for (T* at = strip; at < end; at += V::kCount) {
    const V exponential = exp_not_positive(V::load(at) - top);
    exponential.store(at);
    sum = sum + exponential;
  }
  const V scale = V::splat(1) / sum;
  for (T* at = strip; at < end; at += V::kCount) {
    (V::load(at) * scale).store(at);
  }
}

/// Applies `function` in place to the first `units` columns of `logits`. The arrays have the same
/// layout as in unit_softmax().
template <class T>
void activate_outputs(OutputFunction function,
                      const UnitPanels<T>& logits,
                      T* scratch,
                      std::size_t units,
                      std::size_t rows) {
  using V = Lanes<T>;
  constexpr std::size_t kCount = V::kCount;
  const UnitPanels<const T> source = {logits.at, logits.row, logits.panel};
  for_each_strip_of_rows(source, scratch, units, rows, [&](T* strip, std::size_t first) {
    if (function == OutputFunction::kSoftmax) {
      softmax_of_strip(strip, units);
    } else {
      for (T* at = strip; at < strip + units * kCount; at += kCount) {
        const V logit = V::load(at);
        (function == OutputFunction::kExp ? exp_of(logit) : sigmoid_of(logit)).store(at);
      }
    }
    T* target = logits.at + first * logits.row;
    for_each_panel<T>((units + kCount - 1) / kCount, [&](std::size_t unit, std::size_t width) {
      transpose(target, logits.row, strip + unit * kCount, kCount, width * kCount, kCount);
      target += logits.panel;
    });
  });
}

/// Returns the sum of factors[k] * log(values[k]). The values must be positive normal numbers, and
/// `size` a multiple of the SIMD width.
template <class T>
T weighted_log_sum(const T* factors, const T* values, std::size_t size) {
  using V = Lanes<T>;
  V sum = V::zero();
  for (std::size_t k = 0; k < size; k += V::kCount) {
    sum = fma(V::load(factors + k), log_positive(V::load(values + k)), sum);
  }
  return tree_sum(sum);
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
