// The tuned mini-batch gradient kernel for MLPs of any size.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/gradient/dropout.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/gradient/nonzeros.h"
#include "ml/inputs/sample_rows.h"
#include "ml/kernel/kernels.h"
#include "ml/numerics/aligned.h"
#include "ml/topology.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Supplies a BatchKernel with features and a loss function. Row k of each matrix belongs to the
/// sample with index rows[k]. Implementations must leave the padding columns zero.
template <class T>
class BatchSource {
 public:
  BatchSource() = default;
  BatchSource(const BatchSource&) = delete;
  BatchSource& operator=(const BatchSource&) = delete;
  virtual ~BatchSource() = default;

  virtual void gather(std::span<const std::uint32_t> rows, const UnitPanels<T>& features) = 0;
  /// Returns the summed loss and overwrites `logits` with its negative gradient.
  virtual double loss(std::span<const std::uint32_t> rows, const UnitPanels<T>& logits) = 0;
};

/// The hand-written GradientKernel, vectorised across the units of a layer.
///
/// Each gradient element is accumulated sequentially in row order, so results are bit-identical for
/// any tile size and thread count. gradient_reference.h computes the same values with plain loops.
///
/// When the caller does not request the full gradient, the kernel skips the zeros of sparse
/// matrices. It also makes piecewise-linear encoded inputs sparse, using summation by parts within
/// each group of adjacent inputs: sum x[k] w[k] = sum (x[k] - x[k + 1]) (w[0] + ... + w[k]). This
/// reduces the 17 inputs of a typical numeric column to 4 non-zeros.
template <class T>
class BatchKernel final : public GradientKernel<T> {
 public:
  using typename GradientKernel<T>::Chunk;
  using typename GradientKernel<T>::Step;
  using GradientKernel<T>::kMaxRowsPerPass;

  /// Creates a kernel that uses up to `threads` threads for sufficiently large batches.
  BatchKernel(const Topology& topology,
              Activation activation,
              double label_smoothing,
              int threads,
              const Kernels& set = kernels());
  /// Creates a kernel without label smoothing. `function` may also be the identity.
  BatchKernel(const Topology& topology,
              KernelActivation function,
              int threads,
              const Kernels& set = kernels());
  /// Creates a kernel with the loss of `rule`. Unless `compact` is null, batch() and
  /// sample_outputs() read compact rows through it, and its parameters follow the first size().
  BatchKernel(const TrainingConfig& rule,
              int threads,
              CompactInputs<T>* compact,
              const Kernels& set = kernels());

  [[nodiscard]] std::size_t size() const override { return size_; }
  void import_parameters(std::span<const T> flat, T* block) const override;
  void export_parameters(const T* block, std::span<T> flat) const override;

  [[nodiscard]] double batch(const SampleRows<T>& samples,
                             std::span<const std::uint32_t> rows,
                             T* parameters,
                             T* negative_gradient,
                             const Step& step,
                             const Dropout& dropout = {}) override;

  /// Like the other overload, with the features and the loss function of `source`.
  [[nodiscard]] double batch(BatchSource<T>& source,
                             std::span<const std::uint32_t> rows,
                             const T* parameters,
                             T* negative_gradient,
                             const Step& step,
                             const Dropout& dropout = {});
  /// Runs the forward pass for up to kMaxRowsPerPass rows. The result is valid until the next call.
  [[nodiscard]] UnitPanels<T> logits(BatchSource<T>& source,
                                     std::span<const std::uint32_t> rows,
                                     const T* parameters);
  [[nodiscard]] std::size_t chunk_count() const { return chunk_count_; }

  /// A batch is multi-threaded only if it has at least this many rows and floating-point
  /// operations. For smaller batches, moving data between cores costs more than it saves.
  static constexpr std::size_t kThreadedRows = 64;
  static constexpr double kThreadedFlop = 1.5e8;
  [[nodiscard]] static bool is_threaded(const Topology& topology, std::size_t rows) {
    return rows >= kThreadedRows &&
           static_cast<double>(rows) * pass_flop(topology) >= kThreadedFlop;
  }

  void classify(const SampleRows<T>& samples,
                const T* parameters,
                std::span<std::int32_t> classes) override;
  void predict(const T* features,
               std::size_t rows,
               const T* parameters,
               std::int32_t* classes,
               T* probabilities) override;
  void raw_outputs(const T* features,
                   std::size_t stride,
                   std::size_t rows,
                   const T* parameters,
                   T* result) override;
  void sample_outputs(const SampleRows<T>& samples,
                      std::span<const std::uint32_t> rows,
                      const T* parameters,
                      T* result) override;

  /// Precomputes in place what summation by parts needs for compact rows. Afterwards `parameters`
  /// are good only for frozen_outputs().
  void freeze(T* parameters);
  /// Like sample_outputs(), for the given `rows` of the compact `values`.
  void frozen_outputs(const float* values,
                      std::span<const std::uint32_t> rows,
                      const T* parameters,
                      T* result);

 private:
  /// The location of one layer's weights and biases in the parameter buffer. The weights come
  /// first, grouped into panels of adjacent output units: [panel][inputs][panel width].
  /// network/packed_network.cc and input_scales.cc rely on this layout.
  struct Layer {
    std::size_t in;
    std::size_t out;
    std::size_t vectors;  // SIMD vectors needed for `out` units
    std::size_t weight;   // offset of the weights, in elements
    std::size_t bias;     // offset of the biases, in elements
  };
  /// A range of parameters whose gradient one thread computes. For weights, it also records where
  /// the range lies in the layer's weight matrix.
  struct Work {
    Chunk chunk;
    std::size_t unit = 0;
    std::size_t width = 0;  // units of the panel
    std::size_t first_in = 0;
    std::size_t inputs = 0;
  };

  void plan_work(std::size_t n);
  void reserve(std::size_t rows);
  void reserve_backward_buffers();
  void gather(const SampleRows<T>& samples, std::span<const std::uint32_t> rows);
  void gather_targets(const SampleRows<T>& samples, std::span<const std::uint32_t> rows);
  void compact_outputs(const float* values,
                       std::span<const std::uint32_t> rows,
                       const T* parameters,
                       T* result);
  void copy_outputs(std::size_t rows, T* result);
  void forward(const UnitPanels<const T>& features,
               const T* parameters,
               std::size_t first,
               std::size_t rows);
  void find_nonzeros(Nonzeros& nonzeros, const UnitPanels<const T>& matrix, const LayerSize& size);
  [[nodiscard]] const T* prefix_sums(const T* parameters);
  void weight_gradient(
      std::size_t n, const Work& work, T* target, std::size_t rows, bool accumulate);
  void training_forward(const T* parameters, std::size_t rows, const Dropout& dropout);
  double built_in_loss(std::size_t rows);
  template <class Forward>
  double backpropagate(const Forward& forward_and_loss,
                       std::span<const std::uint32_t> rows,
                       const T* parameters,
                       T* negative_gradient,
                       const Step& step,
                       const Dropout& dropout);
  void gradient(
      std::size_t n, T* negative_gradient, std::size_t rows, bool accumulate, const Step* step);
  void backward(std::size_t n, std::size_t rows, const Dropout& dropout);
  void reserve_pre_dropout_outputs();
  void save_pre_dropout_outputs(std::size_t n, std::size_t first, std::size_t rows);
  void apply_dropout(const Dropout& dropout, std::size_t n, std::size_t first, std::size_t rows);
  [[nodiscard]] UnitPanels<T> panels(AlignedArray<T>& buffer, std::size_t units) const;
  [[nodiscard]] UnitPanels<T> outputs(std::size_t n);
  [[nodiscard]] UnitPanels<const T> inputs(std::size_t n);
  [[nodiscard]] KernelActivation function_of(std::size_t n) const {
    return n + 1 < layers_.size() ? function_ : KernelActivation::kIdentity;
  }
  /// Returns whether backpropagation needs a copy of the activations from before dropout. ReLU does
  /// not: its derivative depends only on the sign of the output, which dropout preserves.
  [[nodiscard]] bool needs_pre_dropout_outputs(const Dropout& dropout) const {
    return !dropout.is_disabled() && function_ != KernelActivation::kRelu;
  }
  [[nodiscard]] int threads_for(std::size_t rows) const;
  template <class F>
  void for_each_slice(std::size_t rows, const F& f) const;

  const KernelTable<T>& table_;
  Topology topology_;
  KernelActivation function_;
  Targets<T> targets_;
  Link link_ = Link::kIdentity;
  CompactInputs<T>* compact_ = nullptr;
  int threads_;
  std::size_t size_ = 0;
  std::vector<Layer> layers_;
  std::vector<std::vector<Work>> work_;  // per layer
  std::size_t rows_reserved_ = 0;
  AlignedArray<T> features_;                          // the current batch, in panel layout
  std::vector<std::int32_t> labels_;                  // classification: [rows]
  std::vector<T> regression_targets_;                 // regression: [rows, outputs]
  std::vector<AlignedArray<T>> outputs_;              // per layer: activations, later deltas
  std::vector<AlignedArray<T>> pre_dropout_outputs_;  // per hidden layer
  std::vector<AlignedArray<T>> transposed_weights_;   // per layer; empty for layer 0
  bool skips_zeros_ = false;                          // the current batch may use sparse products
  bool sums_by_parts_ = false;                        // features_ holds adjacent differences
  AlignedArray<T> prefix_sums_;                       // prefix sums of the weights of layer 0
  std::vector<Nonzeros> nonzero_inputs_;              // per layer
  Nonzeros nonzero_deltas_;
  std::size_t chunk_count_ = 0;
  std::size_t max_chunk_size_ = 0;
  AlignedArray<T> chunks_;   // one gradient chunk per thread
  AlignedArray<T> scratch_;  // one panel, or transposed logits for softmax
};

extern template class BatchKernel<float>;
extern template class BatchKernel<double>;

}  // namespace gradmill::ml
