// A network in BatchKernel's memory layout, with its predictions and full-batch gradient.
#pragma once

#include <span>
#include <stop_token>
#include <vector>

#include "gradmill/network_types.h"
#include "ml/kernel/kernel_table.h"
#include "ml/numerics/aligned.h"

namespace gradmill::ml {

/// The rows per forward pass in prediction. Their activations stay in the L2 cache.
inline constexpr std::size_t kNetworkPredictionRows = 96;

[[nodiscard]] KernelActivation kernel_activation(HiddenActivation activation);

/// Holds a network's parameters, or one optimiser value per parameter. All arguments must have
/// passed the functions in checks.h. Const methods are thread-safe; gradmill/network.h documents
/// them.
template <class T>
class PackedNetwork {
 public:
  PackedNetwork(NetworkSpec spec, const std::vector<std::span<const T>>& tensors);
  /// Packs a flat vector. An empty vector stands for zeros.
  PackedNetwork(NetworkSpec spec, std::span<const T> parameters);

  [[nodiscard]] const NetworkSpec& spec() const { return spec_; }
  [[nodiscard]] T* data() { return block_.data(); }
  [[nodiscard]] std::vector<T> parameters() const;

  /// After a stop request, these two return early with unspecified results.
  void predict(const FeatureMatrix<T>& features,
               std::span<T> outputs,
               int threads,
               const std::stop_token& stop) const;
  [[nodiscard]] double loss_gradient(const NetworkData<T>& samples,
                                     double alpha,
                                     std::span<T> gradient,
                                     int threads,
                                     const std::stop_token& stop) const;

 private:
  void pack(const std::vector<std::span<const T>>& tensors);

  NetworkSpec spec_;
  AlignedArray<T> block_;
};

extern template class PackedNetwork<float>;
extern template class PackedNetwork<double>;

}  // namespace gradmill::ml
