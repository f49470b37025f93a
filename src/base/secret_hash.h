// Hashes for tables whose keys strangers choose.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gradmill {

/// With a random seed of this process, so that nobody can choose keys that all fall into a few
/// slots (Crosby and Wallach, Denial of Service via Algorithmic Complexity Attacks, 2003). No
/// result may depend on it, as by the order of a table. Thread-safe.
class SecretHash {
 public:
  SecretHash();

  [[nodiscard]] std::size_t operator()(std::string_view bytes) const noexcept;
  /// Both its highest and its lowest bits depend on all of `number`.
  [[nodiscard, gnu::always_inline]] std::size_t operator()(std::uint64_t number) const noexcept {
    constexpr std::uint64_t kGoldenRatio = 0x9E37'79B9'7F4A'7C15;
    const std::uint64_t once = (number ^ (number >> 32U)) * seed_;
    const std::uint64_t twice = (once ^ (once >> 32U)) * kGoldenRatio;
    return twice ^ (twice >> 32U);
  }

 private:
  std::uint64_t seed_;  // odd
};

}  // namespace gradmill
