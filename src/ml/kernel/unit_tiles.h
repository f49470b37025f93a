// Register-tiled matrix products for wide layers, vectorised across units.
//
// Activations are stored in panels of kPanelUnits columns (see UnitPanels), zero-padded to the SIMD
// width. The gradient reads down a few columns at a time, and panels keep those reads on few memory
// pages. Weights are stored as [panel][in][width], where the last panel may be narrower. `vectors`
// is a layer's output width in SIMD vectors, and a delta is the negative gradient of the loss with
// respect to a pre-activation.
//
// Each result element is accumulated sequentially with fused multiply-adds, in input order (sample
// order for gradients). Results are therefore bit-identical for any tile size and thread count.
#pragma once

#include "ml/kernel/activations.h"
#include "ml/kernel/sample_softmax.h"
#include "ml/kernel/sparse_tiles.h"
#include "ml/kernel/tile_loops.h"
#include "ml/kernel/transpose.h"

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// The width, in SIMD vectors, of the submatrix that matrix multiplication computes at once, chosen
/// so that the accumulators, one row of weights and one input fill the registers.
inline constexpr std::size_t kTileVectors = kRegisterBytes == 64 ? 4 : 1;
inline constexpr std::size_t kTileAccumulators = kRegisterBytes == 64   ? 24
                                                 : kRegisterBytes == 32 ? 6
                                                                        : 3;
/// How many steps of its inner dimension a matrix multiplication processes at a time: inputs for
/// layer outputs, and samples for gradients. The limits keep the right operand in the L2 cache.
inline constexpr std::size_t kProductDepth = 1024;
inline constexpr std::size_t kGradientDepth = 256;
/// How many rows ahead matrix multiplication prefetches. Software prefetching is needed because the
/// hardware prefetcher restarts at every submatrix.
inline constexpr std::size_t kPrefetchRows = 8;

/// Selects whether a matrix multiplication reads its left operand as stored or transposed.
enum class Walk {
  kRows,  ///< Reads the left operand of a matrix product as stored, row by row.
  /// Reads the left operand of a matrix product transposed. The columns that are read must belong
  /// to one contiguously stored column group (panel).
  kColumns,
};

/// A view of the right operand of a matrix product. The data at `at` is row-major, with rows `ld`
/// elements apart.
template <class T>
struct RightOperand {
  const T* at;
  std::size_t ld;
};

/// Adds the matrix product a * w, with inner dimension `depth`, to the accumulators `acc`, which
/// are held in CPU registers. Element (r, k) of `a` is a[r * lda + k], or a[k * lda + r] if `a` is
/// read by columns.
template <Walk walk, std::size_t Rows, std::size_t Vectors, class T>
[[gnu::always_inline]] inline void accumulate_panel(Lanes<T> (&acc)[Rows][Vectors],
                                                    const T* a,
                                                    std::size_t lda,
                                                    const RightOperand<T>& w,
                                                    std::size_t depth) {
  using V = Lanes<T>;
  for (std::size_t k = 0; k < depth; ++k) {
    const T* const from = w.at + k * w.ld;
    V row[Vectors];
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      if constexpr (Vectors >= kTileVectors) {
        __builtin_prefetch(from + kPrefetchRows * w.ld + v * V::kCount);
      }
      row[v] = V::load(from + v * V::kCount);
    }
#pragma GCC unroll 24
    for (std::size_t r = 0; r < Rows; ++r) {
      const V x = V::splat(walk == Walk::kRows ? a[r * lda + k] : a[k * lda + r]);
#pragma GCC unroll 4
      for (std::size_t v = 0; v < Vectors; ++v) {
        acc[r][v] = fma(x, row[v], acc[r][v]);
      }
    }
  }
}

/// Computes one register-sized submatrix of the matrix product c = bias + a * w, or of c += a * w
/// if `accumulate` is set. `depth` is the inner dimension. A null `bias` means zero.
template <std::size_t Rows, std::size_t Vectors, Walk walk, class T>
[[gnu::always_inline]] inline void panel_tile(T* c,
                                              std::size_t ldc,
                                              const UnitPanels<const T>& a,
                                              RightOperand<T> w,
                                              std::size_t depth,
                                              const T* bias,
                                              bool accumulate) {
  using V = Lanes<T>;
  V acc[Rows][Vectors];
#pragma GCC unroll 24
  for (std::size_t r = 0; r < Rows; ++r) {
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      if (accumulate) {
        acc[r][v] = V::load(c + r * ldc + v * V::kCount);
      } else {
        acc[r][v] = bias != nullptr ? V::load(bias + v * V::kCount) : V::zero();
      }
    }
  }
  if constexpr (walk == Walk::kColumns) {
    accumulate_panel<walk>(acc, a.at, a.row, w, depth);
  } else {
    const T* at = a.at;
    for (std::size_t left = depth; left > 0; at += a.panel) {
      const std::size_t inputs = left < kPanelUnits<T> ? left : kPanelUnits<T>;
      accumulate_panel<walk>(acc, at, a.row, w, inputs);
      w.at += inputs * w.ld;
      left -= inputs;
    }
  }
#pragma GCC unroll 24
  for (std::size_t r = 0; r < Rows; ++r) {
#pragma GCC unroll 4
    for (std::size_t v = 0; v < Vectors; ++v) {
      unsigned_zero(acc[r][v]).store(c + r * ldc + v * V::kCount);
    }
  }
}

/// Computes the matrix product c = bias + a * w, or c += a * w if `accumulate` is set, one
/// register-sized submatrix at a time. `c` has `rows` rows of `vectors` SIMD vectors, at most
/// kPanelVectors.
template <Walk walk, class T>
void panel_product(T* c,
                   std::size_t ldc,
                   std::size_t rows,
                   const UnitPanels<const T>& a,
                   const RightOperand<T>& w,
                   std::size_t vectors,
                   std::size_t depth,
                   const T* bias,
                   bool accumulate) {
  using V = Lanes<T>;
  if constexpr (walk == Walk::kRows && kTileVectors < kPanelVectors) {
    // One row is bound by memory. A tile of the panel's width reads the weights in their order.
    if (rows == 1 && vectors == kPanelVectors) {
      panel_tile<1, kPanelVectors, walk>(c, ldc, a, w, depth, bias, accumulate);
      return;
    }
  }
  for_each_tile(vectors, kTileVectors, [&](std::size_t first_vector, std::size_t count) {
    with_constant<kTileVectors>(count, [&]<std::size_t Vectors>(Index<Vectors>) {
      constexpr std::size_t kRowsMost = std::size_t{12} < kTileAccumulators / Vectors
                                            ? std::size_t{12}
                                            : kTileAccumulators / Vectors;
      const std::size_t lane = first_vector * V::kCount;
      for_each_tile(rows, kRowsMost, [&](std::size_t first, std::size_t tile_rows) {
        with_constant<kRowsMost>(tile_rows, [&]<std::size_t Rows>(Index<Rows>) {
          const std::size_t offset = first * (walk == Walk::kRows ? a.row : 1);
          panel_tile<Rows, Vectors, walk>(c + first * ldc + lane,
                                          ldc,
                                          UnitPanels<const T>{a.at + offset, a.row, a.panel},
                                          RightOperand<T>{w.at + lane, w.ld},
                                          depth,
                                          bias != nullptr ? bias + lane : nullptr,
                                          accumulate);
        });
      });
    });
  });
}

/// Splits a layer that is `vectors` SIMD vectors wide into panels (groups of adjacent units). Calls
/// f(first_unit, width_in_vectors) for each panel.
template <class T, class F>
[[gnu::always_inline]] inline void for_each_panel(std::size_t vectors, const F& f) {
  for (std::size_t first = 0; first < vectors; first += kPanelVectors) {
    const std::size_t left = vectors - first;
    f(first * Lanes<T>::kCount, left < kPanelVectors ? left : kPanelVectors);
  }
}

/// Computes n adjacent output columns of a dense layer: panel = bias + source * weights.
/// `width` counts SIMD vectors, so n = width * (elements per vector). The input `source` is
/// [rows][in], `weights` is [in][n], and the output `panel` is [rows][n]. Output rows are `ld`
/// elements apart. A null `bias` means zero.
template <class T>
[[gnu::noinline]] void one_panel_product(T* panel,
                                         std::size_t ld,
                                         const UnitPanels<const T>& source,
                                         const T* weights,
                                         const T* bias,
                                         std::size_t width,
                                         std::size_t in,
                                         std::size_t rows) {
  static_assert(kProductDepth % kPanelUnits<T> == 0);
  const std::size_t units = width * Lanes<T>::kCount;
  for (std::size_t first = 0; first < in; first += kProductDepth) {
    const std::size_t left = in - first;
    panel_product<Walk::kRows>(
        panel,
        ld,
        rows,
        UnitPanels<const T>{
            source.at + first / kPanelUnits<T> * source.panel, source.row, source.panel},
        RightOperand<T>{weights + first * units, units},
        width,
        left < kProductDepth ? left : kProductDepth,
        bias,
        first > 0);
  }
}

/// Computes target = bias + source * weights one panel (group of adjacent columns) at a time. Calls
/// finish(panel, width) on each completed panel while it is still in the cache.
template <class T, class Finish>
[[gnu::always_inline]] inline void panels_product(const UnitPanels<T>& target,
                                                  const UnitPanels<const T>& source,
                                                  const T* weights,
                                                  const T* bias,
                                                  const LayerSize& size,
                                                  const Finish& finish) {
  for_each_panel<T>(size.vectors, [&](std::size_t unit, std::size_t width) {
    T* const panel = target.at + unit / kPanelUnits<T> * target.panel;
    const T* const panel_weights = weights + unit * size.in;
    const T* const start = bias != nullptr ? bias + unit : nullptr;
    if (size.nonzeros != nullptr) {
      sparse_panel_product(panel, target.row, source, panel_weights, start, width, size);
    } else {
      one_panel_product(panel, target.row, source, panel_weights, start, width, size.in, size.rows);
    }
    finish(panel, width);
  });
}

/// Computes a layer's forward pass, target = f(bias + source * weights), where f is the
/// activation function `Unit`.
template <class Unit, class T>
void unit_forward(const UnitPanels<T>& target,
                  const UnitPanels<const T>& source,
                  const T* weights,
                  const T* bias,
                  const LayerSize& size) {
  using V = Lanes<T>;
  const auto apply = [&](T* panel, std::size_t width) {
    if constexpr (std::is_same_v<Unit, MlPy>) {
      return;
    }
    for (std::size_t row = 0; row < size.rows; ++row) {
      for (std::size_t v = 0; v < width; ++v) {
        T* const at = panel + row * target.row + v * V::kCount;
        Unit::forward(V::load(at)).store(at);
      }
    }
  };
  panels_product(target, source, weights, bias, size, apply);
}

/// Backpropagates the deltas `source`, [rows][in], through a layer. Overwrites the activations
/// `outputs` with (source * weights) times the derivative of the activation, times `scale`.
/// `scratch` must be as large as one panel (contiguously stored column group) of `outputs`.
template <class Unit, class T>
void unit_backward(const UnitPanels<T>& outputs,
                   T* scratch,
                   const UnitPanels<const T>& source,
                   const T* weights,
                   const LayerSize& size,
                   T scale = 1) {
  using V = Lanes<T>;
  const T* const no_bias = nullptr;
  T* output = outputs.at;
  const auto apply = [&](const T* sums, std::size_t width) {
    for (std::size_t row = 0; row < size.rows; ++row) {
      for (std::size_t v = 0; v < width; ++v) {
        T* const at = output + row * outputs.row + v * V::kCount;
        const V sum = V::load(sums + row * outputs.row + v * V::kCount);
        (Unit::backward(V::load(at), sum) * V::splat(scale)).store(at);
      }
    }
    output += outputs.panel;
  };
  const UnitPanels<T> same_panel = {scratch, outputs.row, 0};
  panels_product(same_panel, source, weights, no_bias, size, apply);
}

/// Computes an [inputs][units] submatrix of a weight gradient, transpose(source) * delta, over
/// `rows` samples. Adds to `gradient` if `accumulate` is set, and overwrites it otherwise.
///
/// `source` and `delta` each lie within one contiguously stored column group and have the row
/// strides `lds` and `ldd`. The optional masks `nonzeros`, [rows / kMaskBits][kMaskBits], mark each
/// input's non-zero rows.
template <class T>
void unit_gradient(T* gradient,
                   std::size_t units,
                   const T* delta,
                   std::size_t ldd,
                   const T* source,
                   std::size_t lds,
                   std::size_t inputs,
                   std::size_t rows,
                   bool accumulate,
                   const Mask* nonzeros = nullptr) {
  if (nonzeros != nullptr) {
    with_constant<kPanelVectors>(
        units / Lanes<T>::kCount, [&]<std::size_t Vectors>(Index<Vectors>) {
          for (std::size_t first = 0; first < rows; first += kMaskBits) {
            const SparseBlock<T> block = {source + first * lds, 1, lds, nonzeros + first, 1};
            sparse_rows<Vectors, T>(gradient,
                                    units,
                                    inputs,
                                    block,
                                    delta + first * ldd,
                                    ldd,
                                    nullptr,
                                    accumulate || first > 0);
          }
        });
    return;
  }
  for_each_tile(rows, kGradientDepth, [&](std::size_t first, std::size_t depth) {
    const T* const no_bias = nullptr;
    panel_product<Walk::kColumns>(gradient,
                                  units,
                                  inputs,
                                  UnitPanels<const T>{source + first * lds, lds, 0},
                                  RightOperand<T>{delta + first * ldd, ldd},
                                  units / Lanes<T>::kCount,
                                  depth,
                                  no_bias,
                                  accumulate || first > 0);
  });
}

/// Computes the bias gradient, the sum of `delta` over its rows. Adds to `gradient` if `accumulate`
/// is set, and overwrites it otherwise.
template <class T>
void unit_bias_gradient(T* gradient,
                        const UnitPanels<const T>& delta,
                        std::size_t vectors,
                        std::size_t rows,
                        bool accumulate) {
  using V = Lanes<T>;
  for_each_panel<T>(vectors, [&](std::size_t unit, std::size_t width) {
    const T* const panel = delta.at + unit / kPanelUnits<T> * delta.panel;
    for (std::size_t v = 0; v < width; ++v) {
      T* const at = gradient + unit + v * V::kCount;
      V sum = accumulate ? V::load(at) : V::zero();
      for (std::size_t row = 0; row < rows; ++row) {
        sum = sum + V::load(panel + row * delta.row + v * V::kCount);
      }
      sum.store(at);
    }
  });
}

/// Transposes a layer's weights for backpropagation, from [output panel][in][width] to
/// [input panel][out][width], where a panel is a group of `width` adjacent units. Only the first
/// `in_vectors` SIMD vectors of inputs are written. `to` needs up to one SIMD width of spare rows
/// after its last panel.
template <class T>
void transpose_panels(
    T* to, const T* from, std::size_t out, std::size_t in, std::size_t in_vectors) {
  constexpr std::size_t kCount = Lanes<T>::kCount;
  const std::size_t out_vectors = (out + kCount - 1) / kCount;
  // Rows of padded outputs spill into the next panel over the inputs, which then overwrites them.
  for_each_panel<T>(in_vectors, [&](std::size_t input, std::size_t in_width) {
    const std::size_t inputs = in_width * kCount;
    const std::size_t whole = (in - input < inputs ? in - input : inputs) / kCount * kCount;
    for_each_panel<T>(out_vectors, [&](std::size_t unit, std::size_t width) {
      const std::size_t units = width * kCount;
      T* const target = to + input * out + unit * inputs;
      const T* const source = from + unit * in + input * units;
      transpose(target, inputs, source, units, whole, units);
      for (std::size_t i = whole; i < inputs; ++i) {
        for (std::size_t o = 0; o < units; ++o) {
          target[o * inputs + i] = input + i < in ? source[i * units + o] : T(0);
        }
      }
    });
  });
}

static_assert(kPanelUnits<float> == kPanelVectors * Lanes<float>::kCount);
static_assert(kSoftmaxColumns<float> == kSoftmaxVectors * Lanes<float>::kCount);

/// Returns the softmax cross-entropy summed over all rows, and overwrites `logits` with its
/// negative gradient. `logits` is [rows][classes], stored in groups of adjacent columns. Both
/// dimensions must be padded to a multiple of the SIMD width. `scratch` must hold kSoftmaxColumns *
/// (padded class count) elements.
template <class T>
double unit_softmax(const UnitPanels<T>& logits,
                    T* scratch,
                    const std::int32_t* labels,
                    std::size_t classes,
                    std::size_t rows,
                    const Targets<T>& targets) {
  constexpr std::size_t kCount = Lanes<T>::kCount;
  constexpr std::size_t kColumns = kSoftmaxColumns<T>;
  const std::size_t vectors = (classes + kCount - 1) / kCount;
  double loss = 0;
  for (std::size_t first = 0; first < rows; first += kColumns) {
    const std::size_t left = rows - first;
    const std::size_t valid = left < kColumns ? left : kColumns;
    const std::size_t samples = (valid + kCount - 1) / kCount * kCount;
    T* strip = logits.at + first * logits.row;
    for_each_panel<T>(vectors, [&](std::size_t unit, std::size_t width) {
      transpose(scratch + unit * kColumns, kColumns, strip, logits.row, samples, width * kCount);
      strip += logits.panel;
    });
    loss += softmax_loss(scratch, labels + first, classes, samples, valid, kColumns, targets);
    strip = logits.at + first * logits.row;
    for_each_panel<T>(vectors, [&](std::size_t unit, std::size_t width) {
      transpose(strip, logits.row, scratch + unit * kColumns, kColumns, width * kCount, samples);
      strip += logits.panel;
    });
  }
  return loss;
}

/// Splits the rows of `logits` into groups of the SIMD width. Transposes each group into `scratch`,
/// [classes][SIMD width], and calls f(scratch, first_row).
template <class T, class F>
[[gnu::always_inline]] inline void for_each_strip_of_rows(const UnitPanels<const T>& logits,
                                                          T* scratch,
                                                          std::size_t classes,
                                                          std::size_t rows,
                                                          const F& f) {
  constexpr std::size_t kCount = Lanes<T>::kCount;
  for (std::size_t first = 0; first < rows; first += kCount) {
    const T* strip = logits.at + first * logits.row;
    for_each_panel<T>((classes + kCount - 1) / kCount, [&](std::size_t unit, std::size_t width) {
      transpose(scratch + unit * kCount, kCount, strip, logits.row, kCount, width * kCount);
      strip += logits.panel;
    });
    f(scratch, first);
  }
}

/// Writes the index of each row's largest logit to `best`, which must hold `rows` rounded up to the
/// SIMD width. `logits` and `scratch` have the same layout as in unit_softmax().
template <class T>
void unit_largest_classes(std::int32_t* best,
                          const UnitPanels<const T>& logits,
                          T* scratch,
                          std::size_t classes,
                          std::size_t rows) {
  constexpr std::size_t kCount = Lanes<T>::kCount;
  for_each_strip_of_rows(logits, scratch, classes, rows, [&](const T* strip, std::size_t first) {
    largest_classes(best + first, strip, classes, kCount, kCount);
  });
}

/// Writes each row's most probable class and its probability. Both outputs must hold `rows` rounded
/// up to the SIMD width. `logits` and `scratch` have the same layout as in unit_softmax().
template <class T>
void unit_most_probable(std::int32_t* best,
                        T* probability,
                        const UnitPanels<const T>& logits,
                        T* scratch,
                        std::size_t classes,
                        std::size_t rows) {
  constexpr std::size_t kCount = Lanes<T>::kCount;
  for_each_strip_of_rows(logits, scratch, classes, rows, [&](const T* strip, std::size_t first) {
    most_probable(best + first, probability + first, strip, classes, kCount, kCount);
  });
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml
