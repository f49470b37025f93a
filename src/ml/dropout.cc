#include "ml/dropout.h"

#include <bit>
#include <type_traits>

#include "ml/split_mix.h"

namespace gradmill::ml {
namespace {

// No epoch is that large: the order of rows, whose keys begin with seed and epoch, shares no draw.
constexpr std::uint64_t kPurpose = 0x64726F706F7574;  // "dropout"

/// Draw number n of a key, by the finaliser of MurmurHash3. Vectors multiply 32 bits, and not 64.
std::uint32_t draw_at(std::uint32_t key, std::uint32_t n) {
  std::uint32_t z = key + n * 0x9E3779B9U;
  z = (z ^ (z >> 16U)) * 0x85EBCA6BU;
  z = (z ^ (z >> 13U)) * 0xC2B2AE35U;
  return z ^ (z >> 16U);
}

}  // namespace

Dropout::Dropout(double share, std::uint64_t seed, std::uint32_t shard, std::uint64_t step)
    : bound_(static_cast<std::uint32_t>(share * 0x1p32)), scale_(1 / (1 - share)) {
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
  const std::uint64_t of_row = SplitMix64(key_ ^ (rows_before_ + row)).next();
  const auto key = static_cast<std::uint32_t>(SplitMix64(of_row ^ layer).next());
  auto unit = static_cast<std::uint32_t>(first);
  const auto scale = static_cast<T>(scale_);
  for (T& value : units) {
    // Without a branch, which would keep the compiler from vectors.
    using Bits = std::conditional_t<sizeof(T) == 4, std::uint32_t, std::uint64_t>;
    value *= std::bit_cast<T>(std::bit_cast<Bits>(scale) &
                              -static_cast<Bits>(draw_at(key, unit++) >= bound_));
  }
}

template void Dropout::apply(std::span<float>, std::size_t, std::size_t, std::size_t) const;
template void Dropout::apply(std::span<double>, std::size_t, std::size_t, std::size_t) const;

}  // namespace gradmill::ml
