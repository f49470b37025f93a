// Reproducible draws for hyperparameter search.
#pragma once

#include <cstdint>
#include <initializer_list>

#include "ml/numerics/exact_math.h"
#include "ml/numerics/split_mix.h"

namespace gradmill::ml {

template <class T>
T draw_one_of(SplitMix64& random, std::initializer_list<T> choices) {
  return choices.begin()[random.below(static_cast<std::uint32_t>(choices.size()))];
}

inline double draw_log_uniform(SplitMix64& random, double least, double most) {
  constexpr std::uint32_t kLevels = 1024;
  return most * exact_exp(exact_log(least / most) * random.below(kLevels + 1) / kLevels);
}

}  // namespace gradmill::ml
