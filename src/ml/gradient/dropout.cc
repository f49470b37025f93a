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

/// Sets the units whose random number is below `bound` to -0, and multiplies the others by `scale`.
template <class T>
[[gnu::always_inline]] inline void mask_units(
    std::span<T> units, std::uint32_t first, std::uint32_t key, std::uint32_t bound, T scale) {
  using Bits = std::conditional_t<sizeof(T) == 4, std::uint32_t, std::uint64_t>;
  std::uint32_t unit = first;
  for (T& value : units) {
    // A branch here would prevent auto-vectorisation.
    const Bits kept = -static_cast<Bits>(draw_at(key, unit++) >= bound);
    value = std::bit_cast<T>((std::bit_cast<Bits>(value * scale) & kept) |
                             (std::bit_cast<Bits>(T(-0.0)) & ~kept));
  }
}

/// Applies mask_units() to one row of a matrix in panel layout.
template <class T>
GRADMILL_CPU_DISPATCH("avx2", "avx512f")
void mask_row(T* row,
              std::size_t panel,
              std::uint32_t units,
              std::uint32_t key,
              std::uint32_t bound,
              T scale) {
  std::uint32_t unit = 0;
  for (; unit + kPanelUnits<T> <= units; unit += kPanelUnits<T>, row += panel) {
    mask_units<T>({row, kPanelUnits<T>}, unit, key, bound, scale);
  }
  mask_units<T>({row, units - unit}, unit, key, bound, scale);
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
  mask_units(
      units, static_cast<std::uint32_t>(first), key_of(layer, row), bound_, static_cast<T>(scale_));
}

template <class T>
void Dropout::apply(const UnitPanels<T>& values,
                    std::size_t units,
                    std::size_t rows,
                    std::size_t layer) const {
  for (std::size_t row = 0; row < rows; ++row) {
    mask_row(values.at + row * values.row,
             values.panel,
             static_cast<std::uint32_t>(units),
             key_of(layer, row),
             bound_,
             static_cast<T>(scale_));
  }
}

std::uint32_t Dropout::key_of(std::size_t layer, std::size_t row) const {
  const std::uint64_t row_key = SplitMix64(key_ ^ (rows_before_ + row)).next();
  return static_cast<std::uint32_t>(SplitMix64(row_key ^ layer).next());
}

template void Dropout::apply(const UnitPanels<float>&, std::size_t, std::size_t, std::size_t) const;
template void Dropout::apply(const UnitPanels<double>&,
                             std::size_t,
                             std::size_t,
                             std::size_t) const;
template void Dropout::apply(std::span<float>, std::size_t, std::size_t, std::size_t) const;
template void Dropout::apply(std::span<double>, std::size_t, std::size_t, std::size_t) const;

}  // namespace gradmill::ml
