// Vectorised optimiser updates of the parameters `p`. `negative_gradient` is summed over the batch,
// `scale` converts it to the mean, and `keep` is the weight decay multiplier. Sizes are multiples
// of the SIMD width.
#pragma once

#include "ml/kernel/kernel_table.h"
#include "ml/kernel/lane_math.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// Applies an SGD update to the parameters `p`: p = keep * p + step * negative_gradient, where
/// `keep` is the weight decay multiplier and `step` is the learning rate for the summed gradient.
template <class T>
void sgd_step(T* p, const T* negative_gradient, std::size_t size, T step, T keep) {
  using V = Lanes<T>;
  for (std::size_t k = 0; k < size; k += V::kCount) {
    const V old = V::load(p + k) * V::splat(keep);
    fma(V::splat(step), V::load(negative_gradient + k), old).store(p + k);
  }
}

/// Applies a Nesterov momentum update to the parameters `p`; `keep` is the weight decay multiplier.
/// With d the negative mean gradient and v the velocity, v = momentum * v + d and p = keep * p +
/// learning_rate * (d + momentum * v).
template <class T>
void momentum_step(T* p,
                   T* velocity,
                   const T* negative_gradient,
                   std::size_t size,
                   T scale,
                   T learning_rate,
                   T keep,
                   T momentum) {
  using V = Lanes<T>;
  const V factor = V::splat(momentum);
  for (std::size_t k = 0; k < size; k += V::kCount) {
    const V d = V::load(negative_gradient + k) * V::splat(scale);
    const V v = fma(factor, V::load(velocity + k), d);
    v.store(velocity + k);
    const V old = V::load(p + k) * V::splat(keep);
    fma(V::splat(learning_rate), fma(factor, v, d), old).store(p + k);
  }
}

/// Applies an AdamW update to the parameters `p`: p = keep * p + rate * m / sqrt(v + floor). The
/// coefficients keep, rate and floor come from `step`. The moments m (`first`) and v (`second`) are
/// moving averages of the negative mean gradient and of its square.
template <class T>
void adam_step(T* p,
               T* first,
               T* second,
               const T* negative_gradient,
               std::size_t size,
               const AdamStep<T>& step) {
  using V = Lanes<T>;
  const V b1 = V::splat(step.beta1);
  const V b2 = V::splat(step.beta2);
  const V rest1 = V::splat(1 - step.beta1);
  const V rest2 = V::splat(1 - step.beta2);
  for (std::size_t k = 0; k < size; k += V::kCount) {
    const V d = V::load(negative_gradient + k) * V::splat(step.scale);
    const V m = fma(b1, V::load(first + k), rest1 * d);
    const V v = fma(b2, V::load(second + k), rest2 * (d * d));
    m.store(first + k);
    v.store(second + k);
    const V move = (V::splat(step.rate) * m) * reciprocal_root(v + V::splat(step.floor));
    fma(V::load(p + k), V::splat(step.keep), move).store(p + k);
  }
}

/// Adds change(k, d) to each vector of `p`, where k is its offset and d the negative mean gradient
/// including the L2 penalty. Returns the sum of the squares of the old parameters.
template <class T, class Change>
[[gnu::always_inline]] inline T penalized_step(T* p,
                                               const T* negative_gradient,
                                               std::size_t size,
                                               const PenalizedStep<T>& step,
                                               const Change& change) {
  using V = Lanes<T>;
  const V minus_alpha = V::splat(-step.alpha);
  const V scale = V::splat(step.scale);
  V squares = V::zero();
  for (std::size_t k = 0; k < size; k += V::kCount) {
    const V old = V::load(p + k);
    squares = fma(old, old, squares);
    (old + change(k, fma(minus_alpha, old, V::load(negative_gradient + k)) * scale)).store(p + k);
  }
  return tree_sum(squares);
}

/// A penalized_step() with momentum as in Sutskever et al. 2013: v = beta1 * v + rate * d. The
/// change is v, or beta1 * v + rate * d with Nesterov momentum.
template <class T>
T penalized_momentum_step(
    T* p, T* velocity, const T* negative_gradient, std::size_t size, PenalizedStep<T> step) {
  using V = Lanes<T>;
  const auto change = [&](std::size_t k, V d) __attribute__((always_inline)) {
    const V move = V::splat(step.rate) * d;
    const V v = fma(V::splat(step.beta1), V::load(velocity + k), move);
    v.store(velocity + k);
    return step.nesterov ? fma(V::splat(step.beta1), v, move) : v;
  };
  return penalized_step(p, negative_gradient, size, step, change);
}

/// A penalized_step() with Adam as in Kingma and Ba 2015: the change is rate * m / (sqrt(v) +
/// epsilon).
template <class T>
T penalized_adam_step(T* p,
                      T* first,
                      T* second,
                      const T* negative_gradient,
                      std::size_t size,
                      PenalizedStep<T> step) {
  using V = Lanes<T>;
  const auto change = [&](std::size_t k, V d) __attribute__((always_inline)) {
    const V m = fma(V::splat(step.beta1), V::load(first + k), V::splat(1 - step.beta1) * d);
    const V v = fma(V::splat(step.beta2), V::load(second + k), V::splat(1 - step.beta2) * (d * d));
    m.store(first + k);
    v.store(second + k);
    // reciprocal_root(0) is finite, so the product is the square root there too.
    return V::splat(step.rate) * m / fma(v, reciprocal_root(v), V::splat(step.epsilon));
  };
  return penalized_step(p, negative_gradient, size, step, change);
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
