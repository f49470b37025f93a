// Training with a GradientKernel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <stop_token>
#include <string_view>

#include "ml/aligned.h"
#include "ml/gradient_kernel.h"
#include "ml/optimizer.h"
#include "ml/sample_rows.h"
#include "ml/training_result.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// Runs training tasks for one network architecture and optimiser, reusing its buffers between
/// tasks. Not thread-safe.
template <class T>
class BatchTrainer {
 public:
  BatchTrainer(const TrainingRule& rule, int threads);

  /// Returns whether the training configuration `rule` has the architecture, loss and optimiser
  /// this trainer was built for.
  [[nodiscard]] bool is_compatible(const TrainingRule& rule) const;

  /// Hooks for holding out validation rows and stopping early.
  struct ValidationHooks {
    std::span<const std::uint32_t> rows;  ///< Indices of the training rows; empty means all rows.
    /// Called after each epoch (counted from 1) with the current parameters in the memory layout
    /// that `kernel` uses. Returning false stops training.
    std::function<bool(std::uint32_t epoch, GradientKernel<T>& kernel, const T* parameters)>
        after_epoch;
  };

  /// Trains a network on one data shard, starting from `parameters`, and returns the parameter
  /// update (see train_shard()). Full-batch gradient descent ignores the early-stopping `hooks`.
  [[nodiscard]] TrainingResult train(const TrainingRule& rule,
                                     const SampleRows<T>& samples,
                                     std::string_view parameters,
                                     const TaskPosition& position,
                                     const std::stop_token& stop,
                                     const ValidationHooks& hooks = {});

  [[nodiscard]] const GradientKernel<T>& kernel() const { return *kernel_; }

 private:
  TrainingResult train_full_batch(const TrainingRule& rule,
                                  const SampleRows<T>& samples,
                                  const std::stop_token& stop);
  TrainingResult train_mini_batches(const TrainingRule& rule,
                                    const SampleRows<T>& samples,
                                    const TaskPosition& position,
                                    const std::stop_token& stop,
                                    const ValidationHooks& hooks);
  T* full_gradient_buffer();

  TrainingRule rule_;  // only the fields that is_compatible() compares are used
  std::unique_ptr<GradientKernel<T>> kernel_;
  BatchOptimizer<T> optimizer_;
  AlignedArray<T> block_;              // the parameters, in the kernel's layout
  AlignedArray<T> negative_gradient_;  // the full negative gradient; allocated on demand
};

extern template class BatchTrainer<float>;
extern template class BatchTrainer<double>;

}  // namespace gradmill::ml
