// Matrices of small integers, whose dot products are exact in any summation order.
#pragma once

#include <cstddef>

#include "ml/numerics/aligned.h"
#include "ml/random_shard.h"

namespace gradmill::ml {

/// Returns `size` integers drawn uniformly from -8 to 8.
template <class T>
AlignedArray<T> whole_numbers(Draw& draw, std::size_t size) {
  AlignedArray<T> values(size);
  for (T& value : values.span()) {
    value = static_cast<T>(draw.below(17)) - 8;
  }
  return values;
}

}  // namespace gradmill::ml
