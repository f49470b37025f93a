#include "ml/gradient/dropout.h"

#include <bit>
#include <type_traits>

#include "ml/numerics/cpu_dispatch.h"
#include "ml/numerics/split_mix.h"

namespace gradmill::ml {
namespace {

// Separates this random stream from row shuffling, whose key has the epoch in the same position.
constexpr std::uint64_t kPurpose = 0x64726F706F7574;  // "dropout"

/// Returns the n-th random number for `key`, using the MurmurHash3 finaliser. Its 32-bit
/// multiplications vectorise, unlike those of SplitMix64.
std::uint32_t draw_at(std::uint32_t key, std::uint32_t n) {
  std::uint32_t z = key + n * 0x9E3779B9U;
  z = (z ^ (z >> 16U)) * 0x85EBCA6BU;
  z = (z ^ (z >> 13U)) * 0xC2B2AE35U;
  return z ^ (z >> 16U);
}

/// Zeroes the units whose random number is below `bound` and multiplies the others by `scale`.
template <class T>
GRADMILL_CPU_DISPATCH("avx2", "avx512f")
void mask_units(
    std::span<T> units, std::uint32_t first, std::uint32_t key, std::uint32_t bound, T scale) {
  std::uint32_t unit = first;
  for (T& value : units) {
    // A branch here would prevent auto-vectorisation.
    using Bits = std::conditional_t<sizeof(T) == 4, std::uint32_t, std::uint64_t>;
    value *= std::bit_cast<T>(std::bit_cast<Bits>(scale) &
                              -static_cast<Bits>(draw_at(key, unit++) >= bound));
  }
}

}  // namespace

Dropout::Dropout(double rate, std::uint64_t seed, std::uint32_t shard, std::uint64_t step)
    : bound_(static_cast<std::uint32_t>(rate * 0x1p32)), scale_(1 / (1 - rate)) {
  key_ = SplitMix64(seed).next();
  key_ = SplitMix64(key_ ^ kPurpose).next();
  key_ = SplitMix64(key_ ^ shard).next();
  key_ = SplitMix64(key_ ^ step).next();
}

Dropout Dropout::after(std::size_t rows) const {
  Dropout rest = *this;
  rest.rows_before_ += rows;
  return rest;
}

template <class T>
void Dropout::apply(std::span<T> units,
                    std::size_t first,
                    std::size_t layer,
                    std::size_t row) const {
  const std::uint64_t row_key = SplitMix64(key_ ^ (rows_before_ + row)).next();
  const auto key = static_cast<std::uint32_t>(SplitMix64(row_key ^ layer).next());
  mask_units(units, static_cast<std::uint32_t>(first), key, bound_, static_cast<T>(scale_));
}

template void Dropout::apply(std::span<float>, std::size_t, std::size_t, std::size_t) const;
template void Dropout::apply(std::span<double>, std::size_t, std::size_t, std::size_t) const;

}  // namespace gradmill::ml
