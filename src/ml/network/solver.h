// SGD and Adam with an L2 penalty, as scikit-learn defines them.
#pragma once

#include <vector>

#include "gradmill/network_types.h"
#include "ml/gradient/batch_kernel.h"
#include "ml/network/packed_network.h"

namespace gradmill::ml {

/// Call begin_step() once per batch, and then update() for each of the kernel's `chunks` chunks.
/// Only update() may be called concurrently. `options` and `state` must outlive this object.
template <class T>
class NetworkSolver {
 public:
  NetworkSolver(const NetworkSpec& spec,
                const NetworkFitOptions& options,
                SolverState<T>& state,
                std::size_t chunks);

  /// `weight` is the batch's total sample weight.
  void begin_step(double weight);
  void update(T* parameters, const typename BatchKernel<T>::Chunk& chunk);
  /// Returns the L2 penalty of the parameters from before the latest step.
  [[nodiscard]] double penalty() const;

  /// Applies the learning rate schedule after an epoch.
  void end_epoch(std::uint64_t samples_seen);
  /// Responds to a plateau. Returns false if the schedule cannot reduce the learning rate.
  [[nodiscard]] bool reduce_rate();
  /// Writes the moments to the state, whose other fields are always current.
  void save();

 private:
  const KernelTable<T>& table_ = kernels().table<T>();
  const NetworkFitOptions& options_;
  SolverState<T>& state_;
  bool is_adam_;
  PackedNetwork<T> first_;
  PackedNetwork<T> second_;
  PenalizedStep<T> step_{};
  std::vector<double> squares_;  // per chunk, so that the order of their sum is fixed
};

extern template class NetworkSolver<float>;
extern template class NetworkSolver<double>;

}  // namespace gradmill::ml
