// The tuned full-batch gradient kernel for small MLP classifiers.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "ml/inputs/sample_blocks.h"
#include "ml/kernel/kernels.h"
#include "ml/numerics/aligned.h"
#include "ml/topology.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Computes an MLP's softmax cross-entropy and its gradient, summed over all samples of a shard.
///
/// The kernel is vectorised across samples, so layer widths need not be multiples of the SIMD
/// width. Each fixed-size block of samples yields a partial gradient. The partial gradients are
/// added in block order, so results are bit-identical for any thread count. gradient_reference.h
/// computes the same values with plain loops. Not thread-safe.
template <class T>
class BlockKernel {
 public:
  /// Creates a kernel that uses up to `threads` threads.
  BlockKernel(const Topology& topology,
              Activation activation,
              int threads,
              const Kernels& set = kernels());

  /// Runs a forward and a backward pass and fills `negative_gradient`. Returns the loss: the sum
  /// over all rows of -log(probability of the label + 1e-6). `parameters` and `negative_gradient`
  /// are flat vectors of each layer's weights and biases (see layer_views()).
  [[nodiscard]] double pass(const SampleBlocks<T>& samples,
                            std::span<const T> parameters,
                            std::span<T> negative_gradient);

  /// Writes the most probable class of each sample to `classes`, or -1 on numeric overflow. Ties go
  /// to the lowest class index.
  void classify(const SampleBlocks<T>& samples,
                std::span<const T> parameters,
                std::span<std::int32_t> classes);

  /// Copies the network's weights and biases into the memory layout that predict() reads.
  void prepare(std::span<const T> parameters);
  /// Predicts the most probable class and its probability for up to kBlockRows samples. Ties go to
  /// the lowest class index. `features` is [features][kBlockRows]. Both output arrays must hold
  /// `rows` rounded up to a multiple of the SIMD width. Call prepare() first.
  void predict(const T* features, std::size_t rows, std::int32_t* classes, T* probabilities);

  /// The largest parameter count for which BlockKernel, the full-batch gradient implementation, is
  /// used. In larger networks the gradient accumulators no longer fit in the cache, and BatchKernel
  /// is faster.
  static constexpr std::uint64_t kMaxParameters = 8192;

 private:
  struct Workspace {
    /// Each layer's activations for one group of samples, [units][kBlockRows]. Backpropagation
    /// overwrites the activations with the error terms (deltas).
    std::vector<AlignedArray<T>> outputs;
    /// Gradient accumulators: one SIMD vector of partial sums per network parameter, stored in the
    /// order in which backpropagation writes them within each layer.
    AlignedArray<T> sums;
    std::vector<std::int32_t> classes;
  };
  /// A copy of a weight matrix, reordered so that matrix multiplication reads it sequentially.
  struct Packed {
    /// For each reordered weight, its index in the network's flat parameter vector.
    std::vector<std::uint32_t> order;
    AlignedArray<T> values;
    void pack(const T* parameters);
  };

  Workspace& workspace(int worker);
  void forward(Workspace& space, const T* features, std::size_t samples, const T* parameters);
  double block_pass(Workspace& space,
                    const SampleBlocks<T>& samples,
                    std::size_t block,
                    const T* parameters);
  void check(const SampleBlocks<T>& samples, std::span<const T> parameters) const;

  const KernelTable<T>& table_;
  Topology topology_;
  std::vector<LayerView> layers_;
  KernelActivation function_;
  int threads_;
  std::vector<Packed> forward_;
  std::vector<Packed> backward_;           // transposed weights; unused for layer 0
  std::vector<std::uint32_t> sums_order_;  // parameter index of each accumulator
  std::size_t sums_ = 0;                   // accumulator count, padded to the SIMD width
  std::vector<Workspace> workspaces_;      // one per thread
  std::vector<T> prepared_;                // the parameters passed to prepare()
  AlignedArray<T> partials_;               // per-block gradients, ordered by sums_order_
  AlignedArray<T> totals_;                 // the sum of the per-block gradients
};

extern template class BlockKernel<float>;
extern template class BlockKernel<double>;

}  // namespace gradmill::ml
