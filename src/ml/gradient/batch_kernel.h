// The tuned mini-batch gradient kernel for MLPs of any size.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/gradient/backward_pass.h"
#include "ml/gradient/batch_source.h"
#include "ml/gradient/dropout.h"
#include "ml/gradient/forward_pass.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/gradient/panel_layout.h"
#include "ml/inputs/sample_rows.h"
#include "ml/kernel/kernels.h"
#include "ml/numerics/aligned.h"
#include "ml/topology.h"
#include "ml/training_config.h"

namespace gradmill::ml {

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

  [[nodiscard]] std::size_t size() const override { return layout_.size(); }
  void import_parameters(std::span<const T> flat, T* block) const override {
    layout_.import_parameters(flat, block);
  }
  void export_parameters(const T* block, std::span<T> flat) const override {
    layout_.export_parameters(block, flat);
  }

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
  [[nodiscard]] std::size_t chunk_count() const { return layout_.chunk_count(); }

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
  /// Like sample_outputs(), for the given `rows` of `from`.
  void frozen_outputs(const CompactRows& from,
                      std::span<const std::uint32_t> rows,
                      const T* parameters,
                      T* result);

 private:
  void gather(const SampleRows<T>& samples,
              std::span<const std::uint32_t> rows,
              bool sums_by_parts);
  void gather_targets(const SampleRows<T>& samples, std::span<const std::uint32_t> rows);
  void compact_outputs(const CompactRows& from,
                       std::span<const std::uint32_t> rows,
                       const T* parameters,
                       bool sums_by_parts,
                       T* result);
  void copy_outputs(std::size_t rows, T* result);
  double built_in_loss(std::size_t rows);
  template <class Forward>
  double backpropagate(const Forward& forward_and_loss,
                       std::span<const std::uint32_t> rows,
                       const T* parameters,
                       T* negative_gradient,
                       const Step& step,
                       const Dropout& dropout);

  const KernelTable<T>& table_;
  PanelLayout<T> layout_;
  ForwardPass<T> forward_;
  BackwardPass<T> backward_;
  Targets<T> targets_;
  Link link_ = Link::kIdentity;
  CompactInputs<T>* compact_ = nullptr;
  std::vector<std::int32_t> labels_;   // classification: [rows]
  std::vector<T> regression_targets_;  // regression: [rows, outputs]
};

extern template class BatchKernel<float>;
extern template class BatchKernel<double>;

}  // namespace gradmill::ml
