// Reproducible random draws.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <vector>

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

/// Keeps a uniform sample of at most `count` rows, in order (Knuth's Algorithm S).
inline void keep_sample(std::vector<std::uint32_t>& rows, std::uint32_t count, SplitMix64 random) {
  std::uint32_t kept = 0;
  for (std::size_t n = 0; n < rows.size(); ++n) {
    if (random.below(static_cast<std::uint32_t>(rows.size() - n)) < count - kept) {
      rows[kept++] = rows[n];
    }
  }
  rows.resize(kept);
}

}  // namespace gradmill::ml
