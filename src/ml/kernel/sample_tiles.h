// Register-tiled matrix products for narrow layers, vectorised across samples.
//
// Matrices are feature-major, [units][ld], and all matrices of a network share the leading
// dimension ld. The number of samples must be a multiple of the SIMD width.
#pragma once

#include "ml/kernel/activations.h"
#include "ml/kernel/tile_loops.h"

// Unrolled loops take minutes to compile with a sanitizer.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define GRADMILL_UNROLL_STEPS
#else
#define GRADMILL_UNROLL_STEPS _Pragma("GCC unroll 4")
#endif

namespace gradmill::ml {
inline namespace GRADMILL_ISA {

/// The sizes of the submatrices (tiles) that matrix multiplication computes at once, chosen so that
/// the accumulators, inputs and one weight fill the registers. They do not affect results. With
/// AVX-512, the 26 classes of the letters dataset take exactly two tiles.
inline constexpr std::size_t kDenseOuts = kRegisterBytes == 64 ? 13 : kRegisterBytes == 32 ? 6 : 3;
inline constexpr std::size_t kDenseVectors = kRegisterBytes == 64 ? 2 : 1;
inline constexpr std::size_t kOuterOuts = kRegisterBytes == 64 ? 6 : kRegisterBytes == 32 ? 3 : 2;
inline constexpr std::size_t kOuterIns = kRegisterBytes == 64 ? 4 : kRegisterBytes == 32 ? 2 : 1;

/// Computes one register tile of a dense layer: acc[o][v] = bias[o] + sum over i of weights[i][o] *
/// source[i][v], where v indexes SIMD vectors of samples. A null `bias` means zero.
template <std::size_t Outs, std::size_t Vectors, class T>
[[gnu::always_inline]] inline void accumulate_dense(Lanes<T> (&acc)[Outs][Vectors],
                                                    const T* source,
                                                    const T* weights,
                                                    const T* bias,
                                                    std::size_t in,
                                                    std::size_t ld) {
  using V = Lanes<T>;
#pragma GCC unroll 16
  for (std::size_t o = 0; o < Outs; ++o) {
#pragma GCC unroll 2
    for (std::size_t v = 0; v < Vectors; ++v) {
      acc[o][v] = bias != nullptr ? V::splat(bias[o]) : V::zero();
    }
  }
  GRADMILL_UNROLL_STEPS  // The loop is short, and its exit branch is mispredicted.
      for (std::size_t i = 0; i < in; ++i, weights += Outs, source += ld) {
    V x[Vectors];
#pragma GCC unroll 2
    for (std::size_t v = 0; v < Vectors; ++v) {
      x[v] = V::load(source + v * V::kCount);
    }
#pragma GCC unroll 16
    for (std::size_t o = 0; o < Outs; ++o) {
      const V w = V::splat(weights[o]);
#pragma GCC unroll 2
      for (std::size_t v = 0; v < Vectors; ++v) {
        acc[o][v] = fma(w, x[v], acc[o][v]);
      }
    }
  }
}

/// Stores f(sum, address) for each SIMD vector of the register tile `acc`, which starts at `tile`.
template <std::size_t Outs, std::size_t Vectors, class T, class F>
[[gnu::always_inline]] inline void store_dense(const Lanes<T> (&acc)[Outs][Vectors],
                                               T* tile,
                                               std::size_t ld,
                                               const F& f) {
#pragma GCC unroll 16
  for (std::size_t o = 0; o < Outs; ++o) {
#pragma GCC unroll 2
    for (std::size_t v = 0; v < Vectors; ++v) {
      T* const place = tile + o * ld + v * Lanes<T>::kCount;
      f(acc[o][v], place).store(place);
    }
  }
}

/// Computes bias + matrix * source, where `source` is [in][samples]. Calls finish(acc, address) for
/// each register tile of the result, with its address in `target`, [out][samples]. `packed` is the
/// matrix in the order given by dense_order(). A null `bias` means zero.
///
/// Each instantiation has dozens of unrolled loops and takes seconds to compile. The activation is
/// therefore a run-time choice inside `finish`, not a template parameter.
template <class T, class Finish>
[[gnu::always_inline]] inline void dense_tiles(T* target,
                                               const T* source,
                                               const T* packed,
                                               const T* bias,
                                               std::size_t out,
                                               std::size_t in,
                                               std::size_t samples,
                                               std::size_t ld,
                                               const Finish& finish) {
  using V = Lanes<T>;
  for_each_tile(out, kDenseOuts, [&](std::size_t first, std::size_t count) {
    with_constant<kDenseOuts>(count, [&]<std::size_t Outs>(Index<Outs>) {
      const auto strip = [&]<std::size_t Vectors>(Index<Vectors>, std::size_t s) {
        V acc[Outs][Vectors];
        accumulate_dense(
            acc, source + s, packed + first * in, bias != nullptr ? bias + first : nullptr, in, ld);
        finish(acc, target + first * ld + s);
      };
      std::size_t s = 0;
      for (; s + kDenseVectors * V::kCount <= samples; s += kDenseVectors * V::kCount) {
        strip(Index<kDenseVectors>{}, s);
      }
      for (; s < samples; s += V::kCount) {
        strip(Index<1>{}, s);
      }
    });
  });
}

/// Computes a layer's forward pass, target = function(bias + matrix * source). `source` is
/// [in][samples] and `target` is [out][samples].
template <class T>
void dense_forward(KernelActivation function,
                   T* target,
                   const T* source,
                   const T* packed,
                   const T* bias,
                   std::size_t out,
                   std::size_t in,
                   std::size_t samples,
                   std::size_t ld) {
  using V = Lanes<T>;
  const auto finish = [=](const auto& acc, T* tile) __attribute__((always_inline)) {
    if (function == KernelActivation::kRelu) {
      store_dense(acc, tile, ld, [](V sum, const T*) { return Relu::forward(sum); });
    } else {
      store_dense(acc, tile, ld, [](V sum, const T*) { return sum; });
    }
  };
  dense_tiles(target, source, packed, bias, out, in, samples, ld, finish);
  // These two cost much more than a second pass over the layer's outputs.
  with_activation(function, [&]<class Unit>(Unit) {
    if constexpr (std::is_same_v<Unit, Tanh> || std::is_same_v<Unit, Sigmoid>) {
      for (T* row = target; row != target + out * ld; row += ld) {
        for (std::size_t s = 0; s < samples; s += V::kCount) {
          Unit::forward(V::load(row + s)).store(row + s);
        }
      }
    }
  });
}

/// Backpropagates the deltas `source`, [in][samples], through a layer. Overwrites the activations
/// `outputs`, [out][samples], with (matrix * source) times the derivative of `function`.
template <class T>
void dense_backward(KernelActivation function,
                    T* outputs,
                    const T* source,
                    const T* packed,
                    std::size_t out,
                    std::size_t in,
                    std::size_t samples,
                    std::size_t ld) {
  const T* const no_bias = nullptr;
  const auto finish = [=](const auto& acc, T* tile) __attribute__((always_inline)) {
    with_activation(function, [&]<class Unit>(Unit) __attribute__((always_inline)) {
      store_dense(acc, tile, ld, [](Lanes<T> sum, const T* output) {
        return Unit::backward(Lanes<T>::load(output), sum);
      });
    });
  };
  dense_tiles(outputs, source, packed, no_bias, out, in, samples, ld, finish);
}

/// Computes the order in which to pack an [out][in] weight matrix so that a dense layer's forward
/// and backward passes read it sequentially. If the k-th packed element is (o, i), then order[k] =
/// o * out_stride + i * in_stride.
inline void dense_order(std::uint32_t* order,
                        std::size_t out,
                        std::size_t in,
                        std::size_t out_stride,
                        std::size_t in_stride) {
  for_each_tile(out, kDenseOuts, [&](std::size_t first, std::size_t count) {
    for (std::size_t i = 0; i < in; ++i) {
      for (std::size_t o = first; o < first + count; ++o) {
        *order++ = static_cast<std::uint32_t>(o * out_stride + i * in_stride);
      }
    }
  });
}

/// Adds left[a] * right[b] to acc[a][b] for one SIMD vector of samples. It loads one register at a
/// time, because AVX2 has too few registers for the accumulators plus full 64-byte operands.
template <std::size_t Outs, std::size_t Ins, class T>
[[gnu::always_inline]] inline void accumulate_outer(Lanes<T> (&acc)[Outs][Ins],
                                                    const T* left,
                                                    const T* right,
                                                    std::size_t ld) {
  using V = Lanes<T>;
  using Register = typename V::Register;
#pragma GCC unroll 4
  for (std::size_t p = 0; p < V::kParts; ++p) {
    Register x[Ins];
#pragma GCC unroll 4
    for (std::size_t b = 0; b < Ins; ++b) {
      x[b] = reinterpret_cast<const Register*>(right + b * ld)[p];
    }
#pragma GCC unroll 6
    for (std::size_t a = 0; a < Outs; ++a) {
      const Register y = reinterpret_cast<const Register*>(left + a * ld)[p];
#pragma GCC unroll 4
      for (std::size_t b = 0; b < Ins; ++b) {
        acc[a][b].part[p] = fused_multiply_add(y, x[b], acc[a][b].part[p]);
      }
    }
  }
}

/// Accumulates the outer products of `left`, [out][samples], and `right`, [in][samples], over the
/// samples. Writes one SIMD vector of partial sums per (o, i), in the order given by outer_order().
template <class T>
void outer_product(T* sums,
                   const T* left,
                   const T* right,
                   std::size_t out,
                   std::size_t in,
                   std::size_t samples,
                   std::size_t ld) {
  using V = Lanes<T>;
  for_each_tile(out, kOuterOuts, [&](std::size_t first_out, std::size_t outs) {
    with_constant<kOuterOuts>(outs, [&]<std::size_t Outs>(Index<Outs>) {
      for_each_tile(in, kOuterIns, [&](std::size_t first_in, std::size_t ins) {
        with_constant<kOuterIns>(ins, [&]<std::size_t Ins>(Index<Ins>) {
          V acc[Outs][Ins];
#pragma GCC unroll 6
          for (std::size_t a = 0; a < Outs; ++a) {
#pragma GCC unroll 4
            for (std::size_t b = 0; b < Ins; ++b) {
              acc[a][b] = V::zero();
            }
          }
          const T* const l = left + first_out * ld;
          const T* const r = right + first_in * ld;
          GRADMILL_UNROLL_STEPS
          for (std::size_t s = 0; s < samples; s += V::kCount) {
            accumulate_outer(acc, l + s, r + s, ld);
          }
#pragma GCC unroll 6
          for (std::size_t a = 0; a < Outs; ++a) {
#pragma GCC unroll 4
            for (std::size_t b = 0; b < Ins; ++b) {
              acc[a][b].store(sums + (a * Ins + b) * V::kCount);
            }
          }
          sums += Outs * Ins * V::kCount;
        });
      });
    });
  });
}

/// Computes the permutation that maps the output of outer_product(), a weight gradient, to a
/// row-major [out][in] matrix: if output k belongs to element (o, i), then order[k] = o * in + i.
inline void outer_order(std::uint32_t* order, std::size_t out, std::size_t in) {
  for_each_tile(out, kOuterOuts, [&](std::size_t first_out, std::size_t outs) {
    for_each_tile(in, kOuterIns, [&](std::size_t first_in, std::size_t ins) {
      for (std::size_t o = first_out; o < first_out + outs; ++o) {
        for (std::size_t i = first_in; i < first_in + ins; ++i) {
          *order++ = static_cast<std::uint32_t>(o * in + i);
        }
      }
    });
  });
}

/// Sums each row of `left`, [out][samples], writing one SIMD vector of partial sums per row.
template <class T>
void row_sums(T* sums, const T* left, std::size_t out, std::size_t samples, std::size_t ld) {
  using V = Lanes<T>;
  // Interleave several rows to hide the latency of dependent additions.
  constexpr std::size_t kRows = 8;
  for_each_tile(out, kRows, [&](std::size_t first, std::size_t count) {
    with_constant<kRows>(count, [&]<std::size_t Rows>(Index<Rows>) {
      V sum[Rows];
#pragma GCC unroll 8
      for (std::size_t o = 0; o < Rows; ++o) {
        sum[o] = V::zero();
      }
      for (std::size_t s = 0; s < samples; s += V::kCount) {
#pragma GCC unroll 8
        for (std::size_t o = 0; o < Rows; ++o) {
          sum[o] = sum[o] + V::load(left + (first + o) * ld + s);
        }
      }
#pragma GCC unroll 8
      for (std::size_t o = 0; o < Rows; ++o) {
        sum[o].store(sums + (first + o) * V::kCount);
      }
    });
  });
}

/// Sets totals[k] to the horizontal sum of the k-th SIMD vector in `sums`. `count` must be a
/// multiple of the SIMD width.
template <class T>
void reduce_sums(T* totals, const T* sums, std::size_t count) {
  using V = Lanes<T>;
  for (std::size_t first = 0; first < count; first += V::kCount) {
    V vectors[V::kCount];
#pragma GCC unroll 16
    for (std::size_t k = 0; k < V::kCount; ++k) {
      vectors[k] = V::load(sums + (first + k) * V::kCount);
    }
    tree_sums(vectors, totals + first);
  }
}

}  // namespace GRADMILL_ISA
}  // namespace gradmill::ml

#undef GRADMILL_UNROLL_STEPS
