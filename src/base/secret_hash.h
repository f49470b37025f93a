// A hash function for tables with untrusted keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gradmill {

/// Resists hash flooding with a random per-process seed (Crosby and Wallach, Denial of Service via
/// Algorithmic Complexity Attacks, 2003). Results must not depend on hash values or iteration
/// order. Thread-safe.
class SecretHash {
 public:
  SecretHash();

  [[nodiscard]] std::size_t operator()(std::string_view bytes) const noexcept;
  /// Both the high and the low bits of the hash depend on every bit of `number`.
  [[nodiscard, gnu::always_inline]] std::size_t operator()(std::uint64_t number) const noexcept {
    constexpr std::uint64_t kGoldenRatio = 0x9E37'79B9'7F4A'7C15;
    const std::uint64_t once = (number ^ (number >> 32U)) * seed_;
    const std::uint64_t twice = (once ^ (once >> 32U)) * kGoldenRatio;
    return twice ^ (twice >> 32U);
  }

 private:
  std::uint64_t seed_;  // Always odd.
};

}  // namespace gradmill
