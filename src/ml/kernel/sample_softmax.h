// Softmax, cross-entropy and argmax, vectorised across samples.
#pragma once

#include "ml/kernel/kernel_table.h"
#include "ml/kernel/lane_math.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// Added to a probability before taking its logarithm, which keeps the loss finite.
inline constexpr double kLossFloor = 1e-6;

/// The number of SIMD vectors that the softmax and argmax loops interleave to hide the latency of
/// dependent instructions.
inline constexpr std::size_t kSoftmaxVectors = 4;

/// Computes the softmax cross-entropy and its negative gradient for `Vectors` SIMD vectors of
/// samples. Returns the loss per SIMD lane. Samples after the first `valid` are padding.
template <std::size_t Vectors, class T>
[[gnu::always_inline]] inline Lanes<T> softmax_strip(T* logits,
                                                     const std::int32_t* labels,
                                                     std::size_t classes,
                                                     std::size_t valid,
                                                     std::size_t ld,
                                                     const Targets<T>& targets) {
  using V = Lanes<T>;
  constexpr std::size_t kSamples = Vectors * V::kCount;
  V top[Vectors];
  V sum[Vectors];
#pragma GCC unroll 4
  for (std::size_t v = 0; v < Vectors; ++v) {
    top[v] = V::load(logits + v * V::kCount);
    sum[v] = V::zero();
  }
  for (std::size_t c = 1; c < classes; ++c) {
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      top[v] = max(top[v], V::load(logits + c * ld + v * V::kCount));
    }
  }
  for (std::size_t c = 0; c < classes; ++c) {
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      T* const at = logits + c * ld + v * V::kCount;
      const V exponential = exp_not_positive(V::load(at) - top[v]);
      exponential.store(at);
      sum[v] = sum[v] + exponential;
    }
  }
  alignas(kLaneBytes) T mask[kSamples];
  for (std::size_t k = 0; k < kSamples; ++k) {
    mask[k] = k < valid ? T(1) : T(0);
  }
  V scale[Vectors];
  V off[Vectors];
#pragma GCC unroll 4
  for (std::size_t v = 0; v < Vectors; ++v) {
    const V used = V::load(mask + v * V::kCount);
    scale[v] = (V::splat(T(-1)) / sum[v]) * used;
    off[v] = V::splat(targets.off) * used;
  }
  for (std::size_t c = 0; c < classes; ++c) {
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      T* const at = logits + c * ld + v * V::kCount;
      fma(V::load(at), scale[v], off[v]).store(at);
    }
  }
  // Adding the true class's target per sample is cheaper than a vector comparison per class.
  alignas(kLaneBytes) T label_probability[kSamples] = {};
  const T rise = targets.on - targets.off;
  for (std::size_t k = 0; k < kSamples && k < valid; ++k) {
    T* const delta = logits + static_cast<std::size_t>(labels[k]) * ld + k;
    label_probability[k] = targets.off - *delta;
    *delta += rise;
  }
  V loss = V::zero();
#pragma GCC unroll 4
  for (std::size_t v = 0; v < Vectors; ++v) {
    const V floor = V::splat(T(kLossFloor));
    const V used = V::load(mask + v * V::kCount);
    loss = loss - log_positive(V::load(label_probability + v * V::kCount) + floor) * used;
  }
  return loss;
}

/// Returns the cross-entropy, the sum of -log(probability of the label + 1e-6), and overwrites
/// `logits`, [classes][samples], with the negative gradient, targets - softmax. Samples after the
/// first `valid` are padding and get a zero gradient.
template <class T>
double softmax_loss(T* logits,
                    const std::int32_t* labels,
                    std::size_t classes,
                    std::size_t samples,
                    std::size_t valid,
                    std::size_t ld,
                    const Targets<T>& targets) {
  using V = Lanes<T>;
  V losses = V::zero();
  std::size_t s = 0;
  const auto rest = [&]() __attribute__((always_inline)) { return s < valid ? valid - s : 0; };
  for (; s + kSoftmaxVectors * V::kCount <= samples; s += kSoftmaxVectors * V::kCount) {
    losses = losses +
             softmax_strip<kSoftmaxVectors>(logits + s, labels + s, classes, rest(), ld, targets);
  }
  for (; s < samples; s += V::kCount) {
    losses = losses + softmax_strip<1>(logits + s, labels + s, classes, rest(), ld, targets);
  }
  return static_cast<double>(tree_sum(losses));
}

/// Writes each sample's largest logit to `top` and its class index to `chosen`, for `Vectors` SIMD
/// vectors of samples. Ties go to the lowest index.
template <std::size_t Vectors, class T>
[[gnu::always_inline]] inline void find_largest(Lanes<T> (&top)[Vectors],
                                                Lanes<T> (&chosen)[Vectors],
                                                const T* logits,
                                                std::size_t classes,
                                                std::size_t ld) {
  using V = Lanes<T>;
#pragma GCC unroll 4
  for (std::size_t v = 0; v < Vectors; ++v) {
    top[v] = V::load(logits + v * V::kCount);
    chosen[v] = V::zero();
  }
  for (std::size_t c = 1; c < classes; ++c) {
    const V index = V::splat(static_cast<T>(c));
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      const V logit = V::load(logits + c * ld + v * V::kCount);
      chosen[v] = where_greater(logit, top[v], index, chosen[v]);
      top[v] = max(logit, top[v]);
    }
  }
}

/// Converts class indices held in floating-point lanes to integers and stores them.
template <std::size_t Vectors, class T>
[[gnu::always_inline]] inline void store_indices(std::int32_t* to,
                                                 const Lanes<T> (&chosen)[Vectors]) {
  using V = Lanes<T>;
  alignas(kLaneBytes) T indices[Vectors * V::kCount];
#pragma GCC unroll 4
  for (std::size_t v = 0; v < Vectors; ++v) {
    chosen[v].store(indices + v * V::kCount);
  }
  for (std::size_t k = 0; k < Vectors * V::kCount; ++k) {
    to[k] = static_cast<std::int32_t>(indices[k]);
  }
}

/// Writes the class with the largest logit to `best` for each sample in `Vectors` SIMD vectors.
template <std::size_t Vectors, class T>
[[gnu::always_inline]] inline void largest_of_strip(std::int32_t* best,
                                                    const T* logits,
                                                    std::size_t classes,
                                                    std::size_t ld) {
  using V = Lanes<T>;
  V top[Vectors];
  V chosen[Vectors];
  V below[Vectors];
  find_largest(top, chosen, logits, classes, ld);
#pragma GCC unroll 4
  for (std::size_t v = 0; v < Vectors; ++v) {
    below[v] = V::zero();
  }
  // Every term is at most 0, so the sum is NaN exactly when softmax is undefined.
  for (std::size_t c = 0; c < classes; ++c) {
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      below[v] = below[v] + (V::load(logits + c * ld + v * V::kCount) - top[v]);
    }
  }
#pragma GCC unroll 4
  for (std::size_t v = 0; v < Vectors; ++v) {
    chosen[v] = where_greater(V::splat(1), below[v], chosen[v], V::splat(-1));
  }
  store_indices(best, chosen);
}

/// Writes the most probable class and its softmax probability for each sample in `Vectors` SIMD
/// vectors.
template <std::size_t Vectors, class T>
[[gnu::always_inline]] inline void most_probable_of_strip(
    std::int32_t* best, T* probability, const T* logits, std::size_t classes, std::size_t ld) {
  using V = Lanes<T>;
  V top[Vectors];
  V chosen[Vectors];
  V sum[Vectors];
  find_largest(top, chosen, logits, classes, ld);
  store_indices(best, chosen);
#pragma GCC unroll 4
  for (std::size_t v = 0; v < Vectors; ++v) {
    sum[v] = V::zero();
  }
  for (std::size_t c = 0; c < classes; ++c) {
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      sum[v] = sum[v] + exp_not_positive(V::load(logits + c * ld + v * V::kCount) - top[v]);
    }
  }
#pragma GCC unroll 4
  for (std::size_t v = 0; v < Vectors; ++v) {
    (V::splat(T(1)) / sum[v]).store(probability + v * V::kCount);
  }
}

/// Writes the index of each sample's largest logit to `best`. Ties go to the lowest index. Writes
/// -1 if a logit is NaN or the largest logit is infinite.
template <class T>
void largest_classes(
    std::int32_t* best, const T* logits, std::size_t classes, std::size_t samples, std::size_t ld) {
  constexpr std::size_t kStrip = kSoftmaxVectors * Lanes<T>::kCount;
  std::size_t s = 0;
  for (; s + kStrip <= samples; s += kStrip) {
    largest_of_strip<kSoftmaxVectors>(best + s, logits + s, classes, ld);
  }
  for (; s < samples; s += Lanes<T>::kCount) {
    largest_of_strip<1>(best + s, logits + s, classes, ld);
  }
}

/// Writes the index of each sample's largest logit and its softmax probability. Ties go to the
/// lowest index. The probability is NaN if a logit is NaN or the largest logit is infinite.
template <class T>
void most_probable(std::int32_t* best,
                   T* probability,
                   const T* logits,
                   std::size_t classes,
                   std::size_t samples,
                   std::size_t ld) {
  constexpr std::size_t kStrip = kSoftmaxVectors * Lanes<T>::kCount;
  std::size_t s = 0;
  for (; s + kStrip <= samples; s += kStrip) {
    most_probable_of_strip<kSoftmaxVectors>(best + s, probability + s, logits + s, classes, ld);
  }
  for (; s < samples; s += Lanes<T>::kCount) {
    most_probable_of_strip<1>(best + s, probability + s, logits + s, classes, ld);
  }
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
