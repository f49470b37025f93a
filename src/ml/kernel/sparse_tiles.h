// Sparse-dense matrix products in the panel layout of unit_tiles.h.
//
// After a few training steps, most ReLU activations and their deltas are zero. These products
// perform the same fused multiply-adds in the same order as the dense products, but omit the zero
// terms. Both kinds store -0 as +0, so their results are bit-identical for finite operands, and
// each instruction set can choose the faster one. Other operands mean that training has diverged.
#pragma once

#include "ml/kernel/kernel_table.h"
#include "ml/kernel/lanes.h"
#include "ml/kernel/tile_loops.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// The largest share of non-zero elements at which a sparse product of a whole panel is faster than
/// a dense one. With AVX-512, a panel's four accumulators cannot hide the latency of an FMA.
/// The value for AVX2 is measured on Zen 3, and the value for AVX-512 is an estimate.
inline constexpr std::size_t kSparsePercentMax = kRegisterBytes == 64 ? 40 : 70;

/// Returns `sum`, with +0 for -0.
template <class T>
[[gnu::always_inline]] inline Lanes<T> unsigned_zero(Lanes<T> sum) {
  return sum + Lanes<T>::zero();
}

/// Returns a mask in which bit i is set if element i of `x` is non-zero. NaN counts as non-zero.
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

/// Writes bit masks that mark the non-zero elements of a [rows][units] matrix, one mask per row and
/// group of adjacent columns. Returns the number of non-zero elements.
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

/// A view of a sparse matrix with up to kMaskBits columns, used as the left operand of a product.
/// The values are stored densely. One bit mask per row marks the non-zero columns.
///
/// The fields `row`, `column` and `mask_stride` are strides, in elements. For example, a row-major
/// matrix has column = 1.
template <class T>
struct SparseBlock {
  const T* at;
  std::size_t row;
  std::size_t column;
  const Mask* masks;
  std::size_t mask_stride;
};

/// Computes c = bias + a * w for a sparse `a`, or c += a * w if `accumulate` is set. `c` has `rows`
/// rows of `Vectors` SIMD vectors. A null `bias` means zero. Every multiply-add loads from `w`,
/// which is at most 16 KiB so that it stays in the L1 cache.
template <std::size_t Vectors, class T>
[[gnu::noinline]] void sparse_rows(T* c,
                                   std::size_t ldc,
                                   std::size_t rows,
                                   const SparseBlock<T> a,
                                   const T* w,
                                   std::size_t ldw,
                                   const T* bias,
                                   bool accumulate) {
  using V = Lanes<T>;
  for (std::size_t r = 0; r < rows; ++r, c += ldc) {
    const T* const start = accumulate ? c : bias;
    const T* const values = a.at + r * a.row;
    V acc[Vectors];
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      acc[v] = start != nullptr ? V::load(start + v * V::kCount) : V::zero();
    }
    for (Mask left = a.masks[r * a.mask_stride]; left != 0; left &= left - 1) {
      const auto k = static_cast<unsigned>(__builtin_ctzll(left));
      const V x = V::splat(values[k * a.column]);
#pragma GCC unroll 4
      for (std::size_t v = 0; v < Vectors; ++v) {
        acc[v] = fma(x, V::load(w + k * ldw + v * V::kCount), acc[v]);
      }
    }
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      unsigned_zero(acc[v]).store(c + v * V::kCount);
    }
  }
}

/// The width, in SIMD vectors, of a panel: a group of adjacent matrix columns stored contiguously.
inline constexpr std::size_t kPanelVectors = 4;

/// Computes a group of adjacent output columns of a layer with sparse inputs:
///   panel = bias + source * weights.
/// The group is `width` SIMD vectors wide. Only the elements of `source` that the bit masks
/// `size.nonzeros` mark as non-zero are read.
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

/// Computes prefix sums down the columns: row n of `to` is the sum of rows 0 to n of `from`. Rows
/// have `units` elements and the stride `ld`, which may be negative. `to` may equal `from`.
template <class T>
void prefix_sums(T* to, const T* from, std::ptrdiff_t ld, std::size_t units, std::size_t rows) {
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
