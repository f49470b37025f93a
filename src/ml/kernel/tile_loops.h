// Loops over tiles with compile-time sizes.
#pragma once

#include <cstddef>

#include "ml/numerics/isa.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// Splits [0, size) as evenly as possible into the fewest tiles of at most `most` elements, and
/// calls f(first, count) for each tile.
template <class F>
[[gnu::always_inline]] inline void for_each_tile(std::size_t size, std::size_t most, const F& f) {
  if (size == 0) {
    return;
  }
  const std::size_t tiles = (size + most - 1) / most;
  const std::size_t least = size / tiles;
  const std::size_t larger = size % tiles;
  for (std::size_t t = 0, first = 0; t < tiles; ++t) {
    const std::size_t count = least + (t < larger ? 1 : 0);
    f(first, count);
    first += count;
  }
}

/// A tag type that carries a compile-time integer.
template <std::size_t N>
struct Index {};
/// Turns the run-time value `n`, in [1, Most], into a compile-time constant: calls f(Index<n>{}).
template <std::size_t Most, class F>
[[gnu::always_inline]] inline void with_constant(std::size_t n, const F& f) {
  if constexpr (Most > 1) {
    if (n < Most) {
      with_constant<Most - 1>(n, f);
      return;
    }
  }
  f(Index<Most>{});
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
