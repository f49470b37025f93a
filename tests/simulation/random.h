// Seeded random choices that are the same on every platform, unlike the standard distributions.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/time.h"

namespace gradmill::simulation {

/// The output function of SplitMix64 (Steele, Lea and Flood 2014).
[[nodiscard]] constexpr std::uint64_t mixed(std::uint64_t value) {
  value += 0x9e3779b97f4a7c15U;
  value = (value ^ (value >> 30U)) * 0xbf58476d1ce4e5b9U;
  value = (value ^ (value >> 27U)) * 0x94d049bb133111ebU;
  return value ^ (value >> 31U);
}

/// A SplitMix64 generator. The modulo bias of its ranges is negligible for tests.
class Random {
 public:
  explicit Random(std::uint64_t seed) : state_(mixed(seed)) {}

  std::uint64_t next() { return mixed(state_ += 0x9e3779b97f4a7c15U); }
  /// Returns a value in [0, size). `size` must be positive.
  std::size_t below(std::size_t size) { return static_cast<std::size_t>(next() % size); }
  /// Returns a value in [low, high].
  std::uint32_t between(std::uint32_t low, std::uint32_t high) {
    return low + static_cast<std::uint32_t>(below(high - low + 1));
  }
  Duration between(Duration low, Duration high) {
    const auto span = static_cast<std::size_t>((high - low).count());
    return low + Duration(static_cast<Duration::rep>(below(span + 1)));
  }
  bool chance(double probability) {
    return static_cast<double>(next() >> 11U) * 0x1p-53 < probability;
  }
  template <class Container>
  auto& one_of(Container& values) {
    return values[below(values.size())];
  }

 private:
  std::uint64_t state_;
};

}  // namespace gradmill::simulation
