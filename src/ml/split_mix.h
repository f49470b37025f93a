// Random numbers of training: 64 well-mixed bits for each counter.
#pragma once

#include <cstdint>

namespace gradmill::ml {

/// SplitMix64 (Steele, Lea and Flood 2014). Neighbouring states share nothing after one number, so
/// that keys can be chained: the number of one, with the next word, is the state of another.
class SplitMix64 {
 public:
  explicit SplitMix64(std::uint64_t state) : state_(state) {}

  std::uint64_t next() {
    state_ += kStep;
    return mixed(state_);
  }
  /// Uniform in [0, bound), by multiplication; the bias is below 2^-32 of a bound of 32 bits.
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
