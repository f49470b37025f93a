// The pseudo-random number generator for shuffling, dropout and hyperparameter search.
#pragma once

#include <cstdint>

namespace gradmill::ml {

/// The SplitMix64 generator (Steele, Lea and Flood 2014). Similar seeds give uncorrelated outputs,
/// so several values can be hashed into one seed by repeating
/// `key = SplitMix64(key ^ value).next()`.
class SplitMix64 {
 public:
  explicit SplitMix64(std::uint64_t state) : state_(state) {}

  std::uint64_t next() {
    state_ += kStep;
    return mixed(state_);
  }
  /// Returns a uniform integer in [0, bound). Each value's probability is within 2^-32 of exact.
  std::uint32_t below(std::uint32_t bound) {
    return static_cast<std::uint32_t>(((next() >> 32U) * bound) >> 32U);
  }

 private:
  static constexpr std::uint64_t kStep = 0x9E3779B97F4A7C15U;

  static std::uint64_t mixed(std::uint64_t z) {
    z = (z ^ (z >> 30U)) * 0xBF58476D1CE4E5B9U;
    z = (z ^ (z >> 27U)) * 0x94D049BB133111EBU;
    return z ^ (z >> 31U);
  }

  std::uint64_t state_;
};

}  // namespace gradmill::ml
