// The common interface of the tuned and Eigen mini-batch kernels.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <stop_token>

#include "ml/gradient/dropout.h"
#include "ml/inputs/sample_rows.h"
#include "ml/training_config.h"

namespace gradmill::ml {

template <class T>
class CompactInputs;

/// Computes an MLP's predictions, loss and gradient for batches of rows.
///
/// Parameters are stored in a buffer whose layout is private to the kernel. Element-wise code, such
/// as an optimiser, can update the buffer without knowing the layout. Not thread-safe.
template <class T>
class GradientKernel {
 public:
  GradientKernel() = default;
  GradientKernel(const GradientKernel&) = delete;
  GradientKernel& operator=(const GradientKernel&) = delete;
  virtual ~GradientKernel() = default;

  /// Returns the number of elements in a parameter buffer, including zero padding.
  [[nodiscard]] virtual std::size_t size() const = 0;
  /// Copies the layer-by-layer parameter vector `flat` into the buffer `block`, in the kernel's
  /// internal memory layout. `block` must have size() elements and be aligned to 64 bytes.
  virtual void import_parameters(std::span<const T> flat, T* block) const = 0;
  /// Converts network parameters from the kernel's internal memory layout to a flat vector of each
  /// layer's weights and biases.
  virtual void export_parameters(const T* block, std::span<T> flat) const = 0;

  /// A contiguous range of the parameter buffer. Its size is a multiple of the SIMD width.
  struct Chunk {
    std::size_t offset = 0;
    std::size_t size = 0;
    /// True if the parameter range holds weights, false if it holds biases.
    bool is_weight = false;
    /// The negative loss gradient for a range of parameters. The pointer is valid only during the
    /// callback that receives it.
    const T* negative_gradient = nullptr;
    std::size_t inputs = 0;  ///< The layer's fan-in for weights; 0 for biases.
    std::size_t index = 0;   ///< Numbers the chunks of a BatchKernel consecutively.
  };
  /// A callback that backpropagation runs for each contiguous range of parameters as soon as the
  /// range's gradient is complete. The callback may update those parameters. It must not throw, and
  /// may run concurrently for different ranges.
  using Step = std::function<void(const Chunk& chunk)>;

  /// Runs a forward and a backward pass over the samples with the indices `rows`, and calls `step`
  /// for each parameter chunk. The division into chunks depends only on the topology.
  ///
  /// Writes the negative gradient of the summed loss to `negative_gradient`, [size()]. For batches
  /// of at most kMaxRowsPerPass rows, `negative_gradient` may be null; each chunk's gradient then
  /// stays in the CPU cache. Returns the sum over the rows of -log(probability of the label +
  /// 1e-6), or of half the deviance for regression. Label smoothing affects the gradient but
  /// not the returned loss.
  [[nodiscard]] virtual double batch(const SampleRows<T>& samples,
                                     std::span<const std::uint32_t> rows,
                                     T* parameters,
                                     T* negative_gradient,
                                     const Step& step,
                                     const Dropout& dropout = {}) = 0;

  /// Sets the token that cancels gradient computation. After a stop request, batch() returns early
  /// with unspecified results.
  void set_stop_token(const std::stop_token& stop) { stop_ = stop; }

  /// The maximum number of rows per forward pass, which bounds the memory used for activations.
  static constexpr std::size_t kMaxRowsPerPass = 1024;

  /// Writes the most probable class of each sample to `classes`, or -1 on numeric overflow. Ties go
  /// to the lowest class index.
  virtual void classify(const SampleRows<T>& samples,
                        const T* parameters,
                        std::span<std::int32_t> classes) = 0;

  /// Predicts the most probable class and its probability for up to kMaxRowsPerPass rows. Ties go
  /// to the lowest class index. `features` is row-major without padding. Both output arrays must
  /// hold `rows` rounded up to a multiple of the SIMD width.
  virtual void predict(const T* features,
                       std::size_t rows,
                       const T* parameters,
                       std::int32_t* classes,
                       T* probabilities) = 0;

  /// Writes the output layer's values (logits or standardised regression predictions) for up to
  /// kMaxRowsPerPass rows to `result`, [rows, outputs]. Rows of `features` are `stride` elements
  /// apart. Numeric overflow yields infinity or NaN.
  virtual void raw_outputs(
      const T* features, std::size_t stride, std::size_t rows, const T* parameters, T* result) = 0;

  /// Like raw_outputs(), for the samples with the indices `rows`.
  virtual void sample_outputs(const SampleRows<T>& samples,
                              std::span<const std::uint32_t> rows,
                              const T* parameters,
                              T* result) {
    const std::size_t stride = samples.stride();
    auto features = AlignedArray<T>::uninitialized(rows.size() * stride);
    for (std::size_t k = 0; k < rows.size(); ++k) {
      std::copy_n(samples.row(rows[k]), stride, features.data() + k * stride);
    }
    raw_outputs(features.data(), stride, rows.size(), parameters, result);
  }

 protected:
  [[nodiscard]] bool is_stopped() const { return stop_.stop_requested(); }

 private:
  std::stop_token stop_;
};

/// Creates the gradient implementation (hand-tuned or Eigen, see choose_kernel()) for the network
/// described by `rule`. The implementation uses up to `threads` threads. Links and a `compact`
/// input stage, which must outlive the result, always use the hand-tuned one.
template <class T>
[[nodiscard]] std::unique_ptr<GradientKernel<T>> make_gradient_kernel(
    const TrainingConfig& rule, int threads, CompactInputs<T>* compact = nullptr);

/// Returns an identifier of the numerical kernels in use (hand-tuned or Eigen). Processes with
/// equal identifiers compute bit-identical results.
[[nodiscard]] const char* kernel_id();

/// Returns the size of the team (see with_team()) in which to train with `threads` threads.
[[nodiscard]] int training_team_size(int threads);

}  // namespace gradmill::ml
