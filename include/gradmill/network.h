// One neural network on numeric arrays, without feature encoding or automatic choices.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gradmill/model.h"
#include "gradmill/network_types.h"

namespace gradmill {

/// A multilayer perceptron that computes in T, which is float or double.
///
/// Data is read in place. Results are bit-identical for every CPU and thread count, and threads are
/// used only for work that is large enough to benefit. Copies are cheap and independent, and const
/// methods are thread-safe. All methods throw Error(kInvalidInput) for inconsistent arguments.
template <class T>
class NeuralNetwork {
 public:
  /// Draws uniform initial weights (Glorot and Bengio 2010). The biases are zero.
  NeuralNetwork(const NetworkSpec& spec, std::uint64_t seed);
  /// Copies `tensors`: for each layer, the [inputs, outputs] weights and then the biases.
  NeuralNetwork(const NetworkSpec& spec, const std::vector<std::span<const T>>& tensors);

  [[nodiscard]] NetworkSpec spec() const;
  /// Returns the concatenated tensors.
  [[nodiscard]] std::vector<T> parameters() const;
  void set_parameters(std::span<const T> parameters);

  /// Writes probabilities or predicted values to `outputs`, [rows, outputs]. Throws
  /// Error(kCancelled) after a stop request.
  void predict(const FeatureMatrix<T>& features,
               std::span<T> outputs,
               const RunOptions& run = {}) const;

  /// Returns (summed loss + alpha / 2 * squared weights) / total sample weight, and writes its
  /// gradient, laid out like parameters(). Throws Error(kCancelled) after a stop request.
  [[nodiscard]] double loss_gradient(const NetworkData<T>& data,
                                     double alpha,
                                     std::span<T> gradient,
                                     const RunOptions& run = {}) const;

  /// Trains from the current parameters, and calls `on_epoch` on this thread after each epoch.
  ///
  /// After a stop request, it returns at the end of a step; the same call then resumes the fit
  /// without changing its result. A fit that diverges ends with a loss of NaN.
  void fit(const NetworkData<T>& data,
           const NetworkFitOptions& options,
           NetworkFitState<T>& state,
           const RunOptions& run = {},
           const std::function<void(const FitHistory&)>& on_epoch = {});

 private:
  struct Packed;
  std::shared_ptr<const Packed> packed_;
};

extern template class NeuralNetwork<float>;
extern template class NeuralNetwork<double>;

}  // namespace gradmill
