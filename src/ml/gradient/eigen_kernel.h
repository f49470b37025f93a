// A gradient kernel written with Eigen and OpenMP.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "ml/gradient/eigen_gradient.h"
#include "ml/gradient/gradient_kernel.h"
#include "ml/kernel/kernels.h"
#include "ml/numerics/aligned.h"

namespace gradmill::ml {

/// Computes an MLP's predictions and gradients with the Eigen library, processing groups of rows in
/// parallel. `--kernel eigen` selects this readable alternative to the hand-tuned SIMD code.
/// Parameters are stored layer by layer, each tensor padded to the SIMD width. Not thread-safe.
template <class T>
class EigenKernel final : public GradientKernel<T> {
 public:
  using typename GradientKernel<T>::Chunk;
  using typename GradientKernel<T>::Step;

  EigenKernel(const Topology& topology,
              Activation activation,
              double label_smoothing,
              int threads,
              Objective objective = Objective::kCrossEntropy,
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

 private:
  void forward(const FeatureRows<T>& samples,
               const T* parameters,
               OutputKind kind,
               T* result) const;
  [[nodiscard, gnu::no_sanitize_thread]] double sum_blocks(const RowBatch<T>& batch,
                                                           const T* parameters,
                                                           T* negative_gradient) const;
  const T* probabilities(const T* features,
                         std::size_t stride,
                         std::size_t rows,
                         const T* parameters);

  EigenPasses<T> passes_;
  std::vector<LayerView> flat_;  // The unpadded layout of model files.
  NetworkLayout net_;
  int threads_;
  std::size_t size_ = 0;
  AlignedArray<T> gradient_buffer_;  // Used when the caller passes no gradient buffer.
  AlignedArray<T> probabilities_;    // [kMaxRowsPerPass, classes]
};

extern template class EigenKernel<float>;
extern template class EigenKernel<double>;

}  // namespace gradmill::ml
