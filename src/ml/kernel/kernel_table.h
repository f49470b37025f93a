// The dispatch table between code compiled once and the kernels compiled per instruction set.
//
// T is float or double. Arrays are aligned to 64 bytes, and leading dimensions (ld...) are
// multiples of the SIMD width. Each function is documented at its definition.
#pragma once

#include <cstddef>
#include <cstdint>

namespace gradmill::ml {

/// The activation function that a kernel applies to a layer's outputs.
enum class KernelActivation { kIdentity, kRelu, kTanh, kSigmoid, kMlPy };

/// A function that converts logits to predictions.
enum class OutputFunction { kExp, kSigmoid, kSoftmax };

/// Target probabilities for cross-entropy: `on` for the true class and `off` for every other class.
template <class T>
struct Targets {
  T on = 1;
  T off = 0;
};

/// The coefficients of one Adam update.
template <class T>
struct AdamStep {
  T scale;  ///< 1 / batch size, which converts the summed gradient to the mean.
  T keep;   ///< The weight decay multiplier, 1 - learning_rate * weight_decay.
  T beta1;
  T beta2;
  T rate;  ///< The learning rate, multiplied by Adam's bias correction for both moments.
  /// The term that prevents division by zero in Adam's update, rate * m / sqrt(v + floor), where m
  /// and v are the moments. At step t, floor = (1 - beta2^t) * epsilon^2.
  T floor;
};

/// The coefficients of one update whose L2 penalty is part of the gradient, unlike weight decay.
template <class T>
struct PenalizedStep {
  T scale;  ///< 1 / the batch's total sample weight.
  T alpha;  ///< The strength of the penalty.
  T rate;   ///< The learning rate, including Adam's bias correction.
  T beta1;  ///< The momentum, or the decay of Adam's first moment.
  T beta2;
  T epsilon;
  bool nesterov;
};

/// The number of columns in a panel: a group of adjacent matrix columns stored contiguously.
template <class T>
inline constexpr std::size_t kPanelUnits = 256 / sizeof(T);

/// A view of a [samples][units] matrix stored in panels, which are groups of kPanelUnits adjacent
/// columns. The fields `row` and `panel` are strides, in elements. Unit u of row r is
///   at[u / kPanelUnits * panel + r * row + u % kPanelUnits].
/// A row-major matrix is the special case panel = kPanelUnits.
template <class T>
struct UnitPanels {
  T* at;
  std::size_t row;
  std::size_t panel;
};

/// A bit mask of the non-zero elements among up to 64 consecutive columns or rows of a matrix.
using Mask = std::uint64_t;
inline constexpr std::size_t kMaskBits = 64;

/// The dimensions of a layer's matrix product: `rows` samples, `in` inputs, and an output width of
/// `vectors` SIMD vectors.
struct LayerSize {
  std::size_t vectors = 0;
  std::size_t in = 0;
  std::size_t rows = 0;
  /// Bit masks that mark a layer's non-zero inputs, one per row and group of adjacent columns, so
  /// that matrix multiplication can skip zeros. Null selects dense multiplication.
  const Mask* nonzeros = nullptr;
};

/// The expansion of a numeric field; see InputEncoding::kNumber.
template <class T>
struct NumberEncoding {
  T inverse_clip;
  const T* edges;    ///< The lower edge of each bin.
  const T* slopes;   ///< 1 / width, or 0 for padding, which expands to 0.
  std::size_t bins;  ///< Including the padding to whole vectors.
};

/// The number of cosines in the periodic embedding of a number.
inline constexpr std::size_t kFrequencies = 16;

/// The periodic embeddings of a network; see PeriodicEmbedding.
template <class T>
struct PeriodicLayer {
  const T* parameters;
  const std::uint32_t* sources;  ///< The position of each number among the dense inputs.
  std::size_t numbers;
  std::size_t width;  ///< The outputs per number.
};

/// One term of the sparse part of a network's input.
struct Token {
  std::uint32_t row;  ///< In the embedding matrix.
  float weight;
};

/// A sparse matrix in CSR form: sample r has tokens[starts[r]] up to tokens[starts[r + 1]].
struct TokenRows {
  const Token* tokens;
  const std::size_t* starts;
  std::size_t rows;
  std::size_t units;  ///< The padded width of an embedding.
};

/// The per-input coefficients of an update of weights [inputs][units].
template <class T>
struct ScaledRows {
  std::size_t inputs;
  std::size_t units;
  const T* gains;   ///< Multiply the learning rate.
  const T* ratios;  ///< Multiply the old weights.
  T l1;             ///< The soft threshold, relative to an input's learning rate.
  T* products;      ///< Receives each input's sum of old weight * negative mean gradient, padded.
};

template <class T>
struct KernelTable {
  // Vectorised across samples; see sample_tiles.h and sample_softmax.h.
  void (*dense_order)(std::uint32_t* order,
                      std::size_t out,
                      std::size_t in,
                      std::size_t out_stride,
                      std::size_t in_stride);
  void (*dense_forward)(KernelActivation function,
                        T* target,
                        const T* source,
                        const T* packed,
                        const T* bias,
                        std::size_t out,
                        std::size_t in,
                        std::size_t samples,
                        std::size_t ld);
  void (*dense_backward)(KernelActivation function,
                         T* outputs,
                         const T* source,
                         const T* packed,
                         std::size_t out,
                         std::size_t in,
                         std::size_t samples,
                         std::size_t ld);
  void (*outer_order)(std::uint32_t* order, std::size_t out, std::size_t in);
  void (*outer_product)(T* sums,
                        const T* left,
                        const T* right,
                        std::size_t out,
                        std::size_t in,
                        std::size_t samples,
                        std::size_t ld);
  void (*row_sums)(T* sums, const T* left, std::size_t out, std::size_t samples, std::size_t ld);
  void (*reduce_sums)(T* totals, const T* sums, std::size_t count);
  double (*softmax_loss)(T* logits,
                         const std::int32_t* labels,
                         std::size_t classes,
                         std::size_t samples,
                         std::size_t valid,
                         std::size_t ld,
                         const Targets<T>& targets);
  void (*largest_classes)(std::int32_t* best,
                          const T* logits,
                          std::size_t classes,
                          std::size_t samples,
                          std::size_t ld);
  void (*most_probable)(std::int32_t* best,
                        T* probability,
                        const T* logits,
                        std::size_t classes,
                        std::size_t samples,
                        std::size_t ld);

  // Vectorised across units; see unit_tiles.h.
  void (*unit_forward)(KernelActivation function,
                       const UnitPanels<T>& target,
                       const UnitPanels<const T>& source,
                       const T* weights,
                       const T* bias,
                       const LayerSize& size);
  void (*unit_backward)(KernelActivation function,
                        const UnitPanels<T>& outputs,
                        T* scratch,
                        const UnitPanels<const T>& source,
                        const T* weights,
                        const LayerSize& size,
                        T scale);
  void (*unit_gradient)(T* gradient,
                        std::size_t units,
                        const T* delta,
                        std::size_t ldd,
                        const T* source,
                        std::size_t lds,
                        std::size_t inputs,
                        std::size_t rows,
                        bool accumulate,
                        const Mask* nonzeros);
  void (*unit_bias_gradient)(T* gradient,
                             const UnitPanels<const T>& delta,
                             std::size_t vectors,
                             std::size_t rows,
                             bool accumulate);
  void (*transpose)(T* to,
                    std::size_t ldt,
                    const T* from,
                    std::size_t ldf,
                    std::size_t rows,
                    std::size_t columns);
  void (*transpose_from_bytes)(
      T* to, std::size_t ldt, const std::uint8_t* from, std::size_t rows, std::size_t columns);
  void (*transpose_panels)(
      T* to, const T* from, std::size_t out, std::size_t in, std::size_t in_vectors);
  double (*unit_softmax)(const UnitPanels<T>& logits,
                         T* scratch,
                         const std::int32_t* labels,
                         std::size_t classes,
                         std::size_t rows,
                         const Targets<T>& targets);
  void (*unit_largest_classes)(std::int32_t* best,
                               const UnitPanels<const T>& logits,
                               T* scratch,
                               std::size_t classes,
                               std::size_t rows);
  void (*unit_most_probable)(std::int32_t* best,
                             T* probability,
                             const UnitPanels<const T>& logits,
                             T* scratch,
                             std::size_t classes,
                             std::size_t rows);

  // Support for sparse products; see sparse_tiles.h.
  std::size_t sparse_percent_max;
  std::size_t (*find_nonzeros)(Mask* masks,
                               const UnitPanels<const T>& matrix,
                               std::size_t units,
                               std::size_t rows);
  void (*prefix_sums)(T* to, const T* from, std::ptrdiff_t ld, std::size_t units, std::size_t rows);

  // Optimisers; see optimizer_steps.h.
  void (*sgd_step)(T* p, const T* negative_gradient, std::size_t size, T step, T keep);
  void (*momentum_step)(T* p,
                        T* velocity,
                        const T* negative_gradient,
                        std::size_t size,
                        T scale,
                        T learning_rate,
                        T keep,
                        T momentum);
  void (*adam_step)(T* p,
                    T* first,
                    T* second,
                    const T* negative_gradient,
                    std::size_t size,
                    const AdamStep<T>& step);
  auto (*penalized_momentum_step)(
      T* p, T* velocity, const T* negative_gradient, std::size_t size, PenalizedStep<T> step) -> T;
  auto (*penalized_adam_step)(T* p,
                              T* first,
                              T* second,
                              const T* negative_gradient,
                              std::size_t size,
                              PenalizedStep<T> step) -> T;

  // See output_layer.h.
  void (*activate_outputs)(OutputFunction function,
                           const UnitPanels<T>& logits,
                           T* scratch,
                           std::size_t units,
                           std::size_t rows);
  T (*weighted_log_sum)(const T* factors, const T* values, std::size_t size);

  // Compact rows; see input_steps.h.
  void (*expand_numbers)(
      T* to, std::size_t ld, const T* numbers, std::size_t rows, const NumberEncoding<T>& encoding);
  void (*store_inputs)(const UnitPanels<T>& to,
                       const T* from,
                       std::size_t ld,
                       std::size_t units,
                       std::size_t rows,
                       bool differences);
  void (*add_embeddings)(KernelActivation function,
                         const UnitPanels<T>& sums,
                         const T* embeddings,
                         const TokenRows& tokens);
  void (*embedding_gradient)(T* gradient, const UnitPanels<T>& deltas, const TokenRows& tokens);
  void (*adagrad_row_step)(T* p, T* negative_gradient, T* accumulator, std::size_t units, T rate);
  void (*scaled_adam_step)(
      T* p, T* first, T* second, const T* negative_gradient, ScaledRows<T> rows, AdamStep<T> step);

  // See periodic_steps.h.
  void (*periodic_forward)(const UnitPanels<T>& inputs, std::size_t rows, PeriodicLayer<T> layer);
  void (*periodic_gradient)(T* gradient,
                            const UnitPanels<const T>& inputs,
                            const T* deltas,
                            std::size_t ld,
                            std::size_t rows,
                            PeriodicLayer<T> layer);
};

/// The number of samples that the softmax kernel processes at a time. The scratch buffer for
/// softmax and argmax needs kSoftmaxColumns * C elements, where C is the class count rounded up to
/// a multiple of the SIMD width.
template <class T>
inline constexpr std::size_t kSoftmaxColumns = 256 / sizeof(T);

struct EigenKernels;

/// The float and double kernels compiled for one instruction set.
struct Kernels {
  const char* name;
  const EigenKernels* eigen;  ///< Unlike the tuned kernels, these round differently in each set.
  KernelTable<float> in_float;
  KernelTable<double> in_double;

  template <class T>
  [[nodiscard]] const KernelTable<T>& table() const {
    if constexpr (sizeof(T) == sizeof(float)) {
      return in_float;
    } else {
      return in_double;
    }
  }
};

}  // namespace gradmill::ml
