// The mini-batch kernel, for perceptrons of any size: units in lanes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "ml/aligned.h"
#include "ml/dropout.h"
#include "ml/gradient_kernel.h"
#include "ml/kernel/kernels.h"
#include "ml/nonzeros.h"
#include "ml/sample_rows.h"
#include "ml/topology.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// Units run along SIMD lanes. Each element of the gradient is one chain of additions in the order
/// of the rows, so neither tiles nor threads change its bits. gradient_naive.h is the twin to read
/// and to test against.
///
/// A batch without a whole descent skips zeros where they are many, and makes more of them for bins
/// by summation by parts: sum x[k] w[k] = sum (x[k] - x[k + 1]) (w[0] + ... + w[k]), in each panel.
/// Of the 17 inputs of a column 4 are left.
template <class T>
class BatchKernel final : public GradientKernel<T> {
 public:
  using typename GradientKernel<T>::Piece;
  using typename GradientKernel<T>::Step;
  using GradientKernel<T>::kRowsAtOnce;

  /// Uses up to `threads` threads for batches of kThreadedRows and kThreadedFlop.
  BatchKernel(const Topology& topology,
              Activation activation,
              double label_smoothing,
              int threads,
              const Kernels& set = kernels());

  [[nodiscard]] std::size_t size() const override { return size_; }
  void import_parameters(std::span<const T> flat, T* block) const override;
  void export_parameters(const T* block, std::span<T> flat) const override;

  [[nodiscard]] double batch(const SampleRows<T>& samples,
                             std::span<const std::uint32_t> rows,
                             T* parameters,
                             T* descent,
                             const Step& step,
                             const Dropout& dropout = {}) override;

  /// The least that is worth a second thread: another processor has to fetch the weights, and in
  /// each layer half of the activations.
  static constexpr std::size_t kThreadedRows = 64;
  static constexpr double kThreadedFlop = 1.5e8;

  void classify(const SampleRows<T>& samples,
                const T* parameters,
                std::span<std::int32_t> classes) override;
  void predict(const T* features,
               std::size_t rows,
               const T* parameters,
               std::int32_t* classes,
               T* probabilities) override;
  void amounts(const T* features,
               std::size_t stride,
               std::size_t rows,
               const T* parameters,
               T* amounts) override;

 private:
  /// One layer of weights in a block: [panel][in][width], then biases.
  struct Layer {
    std::size_t in;
    std::size_t out;
    std::size_t vectors;  // of outputs
    std::size_t weight;   // offset
    std::size_t bias;     // offset
  };
  /// A piece and, for weights, the part of the matrix that it is.
  struct Work {
    Piece piece;
    std::size_t unit = 0;
    std::size_t width = 0;  // units of the panel
    std::size_t first_in = 0;
    std::size_t inputs = 0;
  };

  void plan_work(std::size_t n);
  void reserve(std::size_t rows);
  void reserve_way_back();
  void gather(const SampleRows<T>& samples, std::span<const std::uint32_t> rows);
  void forward(const UnitPanels<const T>& features,
               const T* parameters,
               std::size_t first,
               std::size_t rows);
  void find_nonzeros(Nonzeros& nonzeros, const UnitPanels<const T>& matrix, const LayerSize& size);
  [[nodiscard]] const T* running_sums(const T* parameters);
  void weight_gradient(std::size_t n, const Work& work, T* target, std::size_t rows, bool resume);
  double forward_and_loss(const T* parameters, std::size_t rows, const Dropout& dropout);
  void gradient(std::size_t n, T* descent, std::size_t rows, bool resume, const Step* step);
  void backward(std::size_t n, std::size_t rows, const Dropout& dropout);
  void reserve_whole_outputs();
  void keep_whole(std::size_t n, std::size_t first, std::size_t rows);
  void leave_out(const Dropout& dropout, std::size_t n, std::size_t first, std::size_t rows);
  [[nodiscard]] UnitPanels<T> panels(AlignedArray<T>& of, std::size_t units) const;
  [[nodiscard]] UnitPanels<T> outputs(std::size_t n);
  [[nodiscard]] UnitPanels<const T> inputs(std::size_t n);
  [[nodiscard]] UnitFunction function_of(std::size_t n) const {
    return n + 1 < layers_.size() ? function_ : UnitFunction::kIdentity;
  }
  /// The derivative of ReLU is in the sign of its output, which dropout leaves as it is.
  [[nodiscard]] bool keeps_whole(const Dropout& dropout) const {
    return !dropout.is_none() && function_ != UnitFunction::kRelu;
  }
  [[nodiscard]] int threads_for(std::size_t rows) const;
  template <class F>
  void for_each_slice(std::size_t rows, const F& f) const;

  const KernelTable<T>& table_;
  Topology topology_;
  UnitFunction function_;
  Targets<T> targets_;
  int threads_;
  std::size_t size_ = 0;
  std::vector<Layer> layers_;
  std::vector<std::vector<Work>> work_;  // of each layer
  std::size_t rows_reserved_ = 0;
  AlignedArray<T> features_;                    // of the batch, in panels
  std::vector<std::int32_t> labels_;            // [rows], or
  std::vector<T> targets_of_rows_;              // [rows, amounts]
  std::vector<AlignedArray<T>> outputs_;        // one a layer, in panels; then its deltas
  std::vector<AlignedArray<T>> whole_outputs_;  // of hidden layers, with what dropout leaves out
  std::vector<AlignedArray<T>> back_;     // weights for the way back, of layer 1 on; of batch()
  bool skips_zeros_ = false;              // in this batch
  bool sums_by_parts_ = false;            // in this batch: features_ are differences
  AlignedArray<T> running_sums_;          // of the weights of layer 0, for those differences
  std::vector<Nonzeros> nonzero_inputs_;  // of each layer
  Nonzeros nonzero_deltas_;
  std::size_t largest_piece_ = 0;
  AlignedArray<T> pieces_;   // of the descent, one a thread; of batch()
  AlignedArray<T> scratch_;  // a panel, or softmax's columns
};

extern template class BatchKernel<float>;
extern template class BatchKernel<double>;

}  // namespace gradmill::ml
