// What training, validation and predictions ask of the kernel for rows, whoever's products it uses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <stop_token>

#include "ml/dropout.h"
#include "ml/sample_rows.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// Softmax cross-entropy of a perceptron over the rows of a batch, and its gradient.
///
/// The parameters are a block in the kernel's own layout: whatever works element by element, like
/// an optimiser, need not know it. Holds workspaces; not thread-safe.
template <class T>
class GradientKernel {
 public:
  GradientKernel() = default;
  GradientKernel(const GradientKernel&) = delete;
  GradientKernel& operator=(const GradientKernel&) = delete;
  virtual ~GradientKernel() = default;

  /// Elements of a block in the kernel's layout: the parameters, each tensor padded with zeros.
  [[nodiscard]] virtual std::size_t size() const = 0;
  /// From the layout of layer_views() to a block of size() elements on 64 bytes, and back.
  virtual void import_parameters(std::span<const T> flat, T* block) const = 0;
  virtual void export_parameters(const T* block, std::span<T> flat) const = 0;

  /// A part of a block, in whole vectors.
  struct Piece {
    std::size_t offset = 0;
    std::size_t size = 0;
    bool is_weight = false;      ///< A part of a weight matrix, not of biases.
    const T* descent = nullptr;  ///< [size], while `step` runs.
    std::size_t inputs = 0;      ///< Of the layer, if it is a part of weights.
  };
  /// Called once for each piece, possibly by several threads at a time: the descent of the piece is
  /// ready, and its parameters may change.
  using Step = std::function<void(const Piece& piece)>;

  /// Overwrites `descent` with minus the gradient of the loss summed over the rows with the given
  /// indices, and calls `step` for each piece. For up to kRowsAtOnce rows `descent` may be null:
  /// pieces then live in a cache while `step` runs, and not in memory. Returns the sum over the
  /// rows of -log(probability of the label + 1e-6); label smoothing takes part in the gradient
  /// alone. The pieces' order depends on the topology alone. `step` must not throw. Hidden units
  /// take no part where `dropout` leaves them out.
  [[nodiscard]] virtual double batch(const SampleRows<T>& samples,
                                     std::span<const std::uint32_t> rows,
                                     T* parameters,
                                     T* descent,
                                     const Step& step,
                                     const Dropout& dropout = {}) = 0;

  /// Once `stop` is requested, batch() ends after the rows in progress, and leaves nothing of use.
  void obey(const std::stop_token& stop) { stop_ = stop; }

  /// Rows that go through the network at a time: activations stay within megabytes.
  static constexpr std::size_t kRowsAtOnce = 1024;

  /// Writes the most probable class, the lowest on ties, of each sample; -1 where its values are
  /// too large for the arithmetic.
  virtual void classify(const SampleRows<T>& samples,
                        const T* parameters,
                        std::span<std::int32_t> classes) = 0;

  /// The most probable class of each of up to kRowsAtOnce rows, the lowest on ties, and its
  /// probability. `features` are row-major without padding; whole vectors of rows are written.
  virtual void predict(const T* features,
                       std::size_t rows,
                       const T* parameters,
                       std::int32_t* classes,
                       T* probabilities) = 0;

  /// The outputs [rows, outputs] of a network without classes for up to kRowsAtOnce rows, whose
  /// features are `stride` elements apart; infinite or NaN where values are too large.
  virtual void amounts(
      const T* features, std::size_t stride, std::size_t rows, const T* parameters, T* amounts) = 0;

 protected:
  [[nodiscard]] bool is_stopped() const { return stop_.stop_requested(); }

 private:
  std::stop_token stop_;
};

/// The one that this process chose, for the network of `rule`. Uses up to `threads` threads.
template <class T>
[[nodiscard]] std::unique_ptr<GradientKernel<T>> make_gradient_kernel(const TrainingRule& rule,
                                                                      int threads);

}  // namespace gradmill::ml
