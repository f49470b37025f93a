// Products that skip the zeros of their left matrix, in the layout of unit_tiles.h.
//
// After some steps of training, most outputs of ReLU units and most of their deltas are zero. Each
// element stays the chain of fused multiply-adds that the dense tiles make, without the links that
// add zero: for finite operands at most the sign of a zero differs.
#pragma once

#include "ml/kernel/kernel_table.h"
#include "ml/kernel/lanes.h"
#include "ml/kernel/tile_loops.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// Bit i is set where element i is not zero; NaN is not.
template <class R>
[[gnu::always_inline]] inline Mask nonzero_bits(R x) {
  using T = std::remove_cvref_t<decltype(x[0])>;
#if defined(__AVX512F__)
  if constexpr (sizeof(T) == 4) {
    return _mm512_cmp_ps_mask(x, R{}, _CMP_NEQ_UQ);
  } else {
    return _mm512_cmp_pd_mask(x, R{}, _CMP_NEQ_UQ);
  }
#elif defined(__AVX2__) && defined(__FMA__)
  if constexpr (sizeof(T) == 4) {
    return static_cast<unsigned>(_mm256_movemask_ps(_mm256_cmp_ps(x, R{}, _CMP_NEQ_UQ)));
  } else {
    return static_cast<unsigned>(_mm256_movemask_pd(_mm256_cmp_pd(x, R{}, _CMP_NEQ_UQ)));
  }
#else
  Mask bits = 0;
  for (std::size_t i = 0; i < sizeof(R) / sizeof(T); ++i) {
    bits |= Mask{x[i] != 0} << i;
  }
  return bits;
#endif
}

/// masks [rows][panels] of a matrix [rows][units]: which of its elements are not zero. Returns
/// their number.
template <class T>
std::size_t find_nonzeros(Mask* masks,
                          const UnitPanels<const T>& matrix,
                          std::size_t units,
                          std::size_t rows) {
  using Register = typename Lanes<T>::Register;
  const std::size_t panels = (units + kPanelUnits<T> - 1) / kPanelUnits<T>;
  std::size_t count = 0;
  for (std::size_t p = 0; p < panels; ++p) {
    const std::size_t width = p + 1 < panels ? kPanelUnits<T> : units - p * kPanelUnits<T>;
    for (std::size_t row = 0; row < rows; ++row) {
      const T* const at = matrix.at + p * matrix.panel + row * matrix.row;
      Mask mask = 0;
#pragma GCC unroll 8
      for (std::size_t unit = 0; unit < kPanelUnits<T>; unit += Lanes<T>::kPerPart) {
        if (unit < width) {
          mask |= nonzero_bits(*reinterpret_cast<const Register*>(at + unit)) << unit;
        }
      }
      mask &= ~Mask{0} >> (kMaskBits - width);
      masks[row * panels + p] = mask;
      count += static_cast<std::size_t>(__builtin_popcountll(mask));
    }
  }
  return count;
}

/// A left matrix of up to kMaskBits columns: a(r, k) is at[r * row + k * column] where bit k of
/// masks[r * masks_apart] is set, and zero elsewhere.
template <class T>
struct SparseBlock {
  const T* at;
  std::size_t row;
  std::size_t column;
  const Mask* masks;
  std::size_t masks_apart;
};

/// c [rows][Vectors] = start + sum over k of a(r, k) * w[k][v]; `start` is c itself if `resume`,
/// else the vector `bias`, or zero where that is null. `w` is 16 KiB at most, and stays in the
/// first-level cache: each multiply-add needs a load of its own.
template <std::size_t Vectors, class T>
[[gnu::noinline]] void sparse_rows(T* c,
                                   std::size_t ldc,
                                   std::size_t rows,
                                   const SparseBlock<T> a,
                                   const T* w,
                                   std::size_t ldw,
                                   const T* bias,
                                   bool resume) {
  using V = Lanes<T>;
  for (std::size_t r = 0; r < rows; ++r, c += ldc) {
    const T* const start = resume ? c : bias;
    const T* const values = a.at + r * a.row;
    V acc[Vectors];
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      acc[v] = start != nullptr ? V::load(start + v * V::kCount) : V::zero();
    }
    for (Mask left = a.masks[r * a.masks_apart]; left != 0; left &= left - 1) {
      const auto k = static_cast<unsigned>(__builtin_ctzll(left));
      const V x = V::splat(values[k * a.column]);
#pragma GCC unroll 4
      for (std::size_t v = 0; v < Vectors; ++v) {
        acc[v] = fma(x, V::load(w + k * ldw + v * V::kCount), acc[v]);
      }
    }
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      acc[v].store(c + v * V::kCount);
    }
  }
}

/// Vectors of a panel.
inline constexpr std::size_t kPanelVectors = 4;

/// one_panel_product() of unit_tiles.h, for a source with `size.nonzeros`.
template <class T>
[[gnu::noinline]] void sparse_panel_product(T* panel,
                                            std::size_t ld,
                                            const UnitPanels<const T>& source,
                                            const T* weights,
                                            const T* bias,
                                            std::size_t width,
                                            const LayerSize& size) {
  const std::size_t units = width * Lanes<T>::kCount;
  const std::size_t panels = (size.in + kPanelUnits<T> - 1) / kPanelUnits<T>;
  for (std::size_t p = 0; p < panels; ++p) {
    const SparseBlock<T> block = {
        source.at + p * source.panel, source.row, 1, size.nonzeros + p, panels};
    const T* const w = weights + p * kPanelUnits<T> * units;
    with_constant<kPanelVectors>(width, [&]<std::size_t Vectors>(Index<Vectors>) {
      sparse_rows<Vectors>(panel, ld, size.rows, block, w, units, bias, p > 0);
    });
  }
}

/// Row n of `to` is the sum of the rows up to n of `from`, which may be the same. Rows have `units`
/// elements, and each lies `ld` after the one before, or before it if that is negative.
template <class T>
void running_sums(T* to, const T* from, std::ptrdiff_t ld, std::size_t units, std::size_t rows) {
  using V = Lanes<T>;
  with_constant<kPanelVectors>(units / V::kCount, [&]<std::size_t Vectors>(Index<Vectors>) {
    V sums[Vectors] = {};
    for (std::size_t row = 0; row < rows; ++row) {
      const std::ptrdiff_t first = static_cast<std::ptrdiff_t>(row) * ld;
#pragma GCC unroll 4
      for (std::size_t v = 0; v < Vectors; ++v) {
        sums[v] = sums[v] + V::load(from + first + v * V::kCount);
        sums[v].store(to + first + v * V::kCount);
      }
    }
  });
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
