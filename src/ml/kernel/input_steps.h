// Vectorised loops for compact rows: numeric inputs, embeddings and per-input learning rates.
#pragma once

#include "ml/kernel/kernel_table.h"
#include "ml/kernel/lane_math.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// Limits `x` to [low, high] and propagates NaN.
template <class T>
[[gnu::always_inline]] inline Lanes<T> clamped(Lanes<T> x, Lanes<T> low, Lanes<T> high) {
  return max(low, where_greater(x, high, high, x));
}

/// Expands `rows` numbers, at most one vector of them. Row r of `to`, which may be unaligned, gets
/// the clipped number and then whole vectors of bins.
template <class T>
void expand_numbers(
    T* to, std::size_t ld, const T* numbers, std::size_t rows, const NumberEncoding<T>& encoding) {
  using V = Lanes<T>;
  const V ones = V::splat(1);
  // The curve is flat beyond these bounds, and the square cannot overflow within them.
  const V z = clamped(V::load(numbers), V::splat(T(-1e12)), V::splat(T(1e12)));
  const V ratio = z * V::splat(encoding.inverse_clip);
  alignas(kLaneBytes) T clipped[V::kCount];
  (z * reciprocal_root(fma(ratio, ratio, ones))).store(clipped);
  for (std::size_t row = 0; row < rows; ++row) {
    to[row * ld] = clipped[row];
  }
  for (std::size_t bin = 0; bin < encoding.bins; bin += V::kCount) {
    const V edge = V::load(encoding.edges + bin);
    const V slope = V::load(encoding.slopes + bin);
    const V centre = where_greater(slope, V::zero(), V::splat(T(0.5)), V::zero());
    for (std::size_t row = 0; row < rows; ++row) {
      const V filled = clamped((V::splat(numbers[row]) - edge) * slope, V::zero(), ones);
      (filled - centre).store_unaligned(to + row * ld + 1 + bin);
    }
  }
}

/// Calls f(unit, address) for each vector of the first `units` units of one row of `matrix`.
template <class T, class F>
[[gnu::always_inline]] inline void for_each_row_vector(const UnitPanels<T>& matrix,
                                                       std::size_t row,
                                                       std::size_t units,
                                                       const F& f) {
  constexpr std::size_t kCount = Lanes<T>::kCount;
  T* panel = matrix.at + row * matrix.row;
  std::size_t unit = 0;
  for (; unit + kPanelUnits<T> <= units; unit += kPanelUnits<T>, panel += matrix.panel) {
#pragma GCC unroll 4
    for (std::size_t k = 0; k < kPanelUnits<T>; k += kCount) {
      f(unit + k, panel + k);
    }
  }
  for (; unit < units; unit += kCount, panel += kCount) {
    f(unit, panel);
  }
}

/// Copies `from`, [rows][ld], to panels. With `differences`, each unit has the next unit of its
/// panel subtracted. Rows of `from` need a whole vector of zeros after the padded `units`.
template <class T>
void store_inputs(const UnitPanels<T>& to,
                  const T* from,
                  std::size_t ld,
                  std::size_t units,
                  std::size_t rows,
                  bool differences) {
  using V = Lanes<T>;
  for (std::size_t row = 0; row < rows; ++row, from += ld) {
    for_each_row_vector(to, row, units, [=](std::size_t unit, T* target) {
      const V next = differences ? V::load_unaligned(from + unit + 1) : V::zero();
      (V::load(from + unit) - next).store(target);
    });
    for (std::size_t panel = 0; panel < units / kPanelUnits<T>; ++panel) {
      constexpr std::size_t kLast = kPanelUnits<T> - 1;
      to.at[panel * to.panel + row * to.row + kLast] = from[panel * kPanelUnits<T> + kLast];
    }
  }
}

/// Adds each row's weighted `embeddings`, [][tokens.units], to `sums` and applies the activation.
template <class Unit, class T>
void add_embeddings(const UnitPanels<T>& sums, const T* embeddings, const TokenRows& tokens) {
  using V = Lanes<T>;
  for (std::size_t row = 0; row < tokens.rows; ++row) {
    for (std::size_t n = tokens.starts[row]; n < tokens.starts[row + 1]; ++n) {
      const T* const embedding = embeddings + tokens.tokens[n].row * tokens.units;
      const V weight = V::splat(tokens.tokens[n].weight);
      for_each_row_vector(sums, row, tokens.units, [&](std::size_t unit, T* sum) {
        fma(weight, V::load(embedding + unit), V::load(sum)).store(sum);
      });
    }
    for_each_row_vector(sums, row, tokens.units, [](std::size_t /*unit*/, T* sum) {
      Unit::forward(V::load(sum)).store(sum);
    });
  }
}

/// Adds each row of `deltas`, weighted, to its tokens' rows of `gradient`, [][tokens.units].
template <class T>
void embedding_gradient(T* gradient, const UnitPanels<T>& deltas, const TokenRows& tokens) {
  using V = Lanes<T>;
  for (std::size_t row = 0; row < tokens.rows; ++row) {
    for (std::size_t n = tokens.starts[row]; n < tokens.starts[row + 1]; ++n) {
      T* const sum = gradient + tokens.tokens[n].row * tokens.units;
      const V weight = V::splat(tokens.tokens[n].weight);
      for_each_row_vector(deltas, row, tokens.units, [&](std::size_t unit, const T* delta) {
        fma(weight, V::load(delta), V::load(sum + unit)).store(sum + unit);
      });
    }
  }
}

/// Adds the mean square of one row's gradient to `accumulator`, moves `p` by rate * gradient /
/// sqrt(accumulator), and zeroes the gradient. Both arrays are zero-padded after `units` elements.
template <class T>
void adagrad_row_step(T* p, T* negative_gradient, T* accumulator, std::size_t units, T rate) {
  using V = Lanes<T>;
  V squares = V::zero();
  for (std::size_t k = 0; k < units; k += V::kCount) {
    const V d = V::load(negative_gradient + k);
    squares = fma(d, d, squares);
  }
  *accumulator += tree_sum(squares) / static_cast<T>(units);
  const V step = V::splat(rate) * reciprocal_root(V::splat(*accumulator + T(1e-12)));
  for (std::size_t k = 0; k < units; k += V::kCount) {
    fma(step, V::load(negative_gradient + k), V::load(p + k)).store(p + k);
    V::zero().store(negative_gradient + k);
  }
}

/// An adam_step() on weights [rows.inputs][rows.units] with a learning rate and a multiplier per
/// input, followed by soft thresholding.
template <class T>
void scaled_adam_step(
    T* p, T* first, T* second, const T* negative_gradient, ScaledRows<T> rows, AdamStep<T> step) {
  using V = Lanes<T>;
  const auto update_input = [&](std::size_t input) __attribute__((always_inline)) {
    const V rate = V::splat(step.rate * rows.gains[input]);
    const V keep = V::splat(step.keep * rows.ratios[input]);
    const V threshold = rate * V::splat(rows.l1);
    V product = V::zero();
    for (std::size_t k = input * rows.units; k < (input + 1) * rows.units; k += V::kCount) {
      const V d = V::load(negative_gradient + k) * V::splat(step.scale);
      const V m = fma(V::splat(step.beta1), V::load(first + k), V::splat(1 - step.beta1) * d);
      const V v =
          fma(V::splat(step.beta2), V::load(second + k), V::splat(1 - step.beta2) * (d * d));
      m.store(first + k);
      v.store(second + k);
      const V old = V::load(p + k);
      product = fma(old, d, product);
      const V moved = fma(old, keep, rate * m * reciprocal_root(v + V::splat(step.floor)));
      (moved - clamped(moved, V::zero() - threshold, threshold)).store(p + k);
    }
    return product;
  };
  for (std::size_t input = 0; input < rows.inputs; input += V::kCount) {
    V products[V::kCount];
#pragma GCC unroll 1
    for (std::size_t k = 0; k < V::kCount; ++k) {
      products[k] = input + k < rows.inputs ? update_input(input + k) : V::zero();
    }
    tree_sums(products, rows.products + input);
  }
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
