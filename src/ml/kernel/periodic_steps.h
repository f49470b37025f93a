// The forward and backward passes of periodic embeddings; see inputs/periodic_embedding.h. They are
// vectorised across the frequencies of a number, so a single row wastes no lanes.
#pragma once

#include "ml/kernel/kernel_table.h"
#include "ml/kernel/lane_math.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

template <class T>
[[gnu::always_inline]] inline T* element_of(const UnitPanels<T>& matrix,
                                            std::size_t row,
                                            std::size_t unit) {
  return matrix.at + unit / kPanelUnits<T> * matrix.panel + row * matrix.row +
         unit % kPanelUnits<T>;
}

/// Returns the angles, in turns, of one vector of frequencies. `at` is its offset among those of
/// all numbers.
template <class T>
[[gnu::always_inline]] inline Lanes<T> periodic_angles(const PeriodicLayer<T>& layer,
                                                       std::size_t at,
                                                       Lanes<T> number) {
  const T* const frequencies = layer.parameters + at;
  const T* const phases = frequencies + layer.numbers * kFrequencies;
  return fma(Lanes<T>::load(frequencies), number, Lanes<T>::load(phases));
}

/// Adds the embeddings to the first layer.numbers * layer.width columns of `inputs`.
template <class T>
void periodic_forward(const UnitPanels<T>& inputs, std::size_t rows, PeriodicLayer<T> layer) {
  using V = Lanes<T>;
  constexpr std::size_t kVectors = kFrequencies / V::kCount;
  V products[V::kCount];
  for (std::size_t row = 0; row < rows; ++row) {
    const auto add_sums = [&](std::size_t unit) {
      alignas(kLaneBytes) T sums[V::kCount];
      tree_sums(products, sums);
      T* const target = element_of(inputs, row, unit);
      (V::load(target) + V::load(sums)).store(target);
    };
    const T* weights = layer.parameters + 2 * layer.numbers * kFrequencies;
    std::size_t unit = 0;
    for (std::size_t n = 0; n < layer.numbers; ++n) {
      const V number = V::splat(*element_of(inputs, row, layer.sources[n]));
      V cosines[kVectors];
      for (std::size_t v = 0; v < kVectors; ++v) {
        cosines[v] =
            cosine_of_turns(periodic_angles(layer, n * kFrequencies + v * V::kCount, number));
      }
      for (std::size_t k = 0; k < layer.width; ++k, weights += kFrequencies) {
        V product = V::load(weights) * cosines[0];
        for (std::size_t v = 1; v < kVectors; ++v) {
          product = fma(V::load(weights + v * V::kCount), cosines[v], product);
        }
        products[unit % V::kCount] = product;
        if (++unit % V::kCount == 0) {
          add_sums(unit - V::kCount);
        }
      }
    }
    if (const std::size_t filled = unit % V::kCount; filled > 0) {
      for (std::size_t k = filled; k < V::kCount; ++k) {
        products[k] = V::zero();
      }
      add_sums(unit - filled);
    }
  }
}

/// Adds the negative gradient of the parameters to `gradient`, which has their layout, in row
/// order. `deltas`, [rows][ld], is the negative gradient of the embeddings. The cosines are
/// computed again, which is faster than keeping them in memory.
template <class T>
void periodic_gradient(T* gradient,
                       const UnitPanels<const T>& inputs,
                       const T* deltas,
                       std::size_t ld,
                       std::size_t rows,
                       PeriodicLayer<T> layer) {
  using V = Lanes<T>;
  const std::size_t waves = layer.numbers * kFrequencies;
  const auto add_product = [](T* sum, V a, V b) { fma(a, b, V::load(sum)).store(sum); };
  for (std::size_t row = 0; row < rows; ++row, deltas += ld) {
    for (std::size_t at = 0; at < waves; at += V::kCount) {
      const std::size_t n = at / kFrequencies;
      const V number = V::splat(*element_of(inputs, row, layer.sources[n]));
      const V angles = periodic_angles(layer, at, number);
      const V cosines = cosine_of_turns(angles);
      V of_cosines = V::zero();
      for (std::size_t unit = n * layer.width; unit < (n + 1) * layer.width; ++unit) {
        const std::size_t weights = 2 * waves + unit * kFrequencies + at % kFrequencies;
        const V delta = V::splat(deltas[unit]);
        of_cosines = fma(delta, V::load(layer.parameters + weights), of_cosines);
        add_product(gradient + weights, delta, cosines);
      }
      // The derivative of cos(2 pi t) is 2 pi cos(2 pi (t + 1/4)).
      const V slopes = cosine_of_turns(angles + V::splat(T(0.25))) * V::splat(T(kTwoPi));
      add_product(gradient + at, of_cosines * number, slopes);
      add_product(gradient + waves + at, of_cosines, slopes);
    }
  }
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
