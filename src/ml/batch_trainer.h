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

/// Does the tasks of jobs that share a network and an optimiser; their memory stays from one task
/// to the next. Not thread-safe.
template <class T>
class BatchTrainer {
 public:
  BatchTrainer(const TrainingRule& rule, int threads);

  /// Whether tasks of `rule` can be done here.
  [[nodiscard]] bool suits(const TrainingRule& rule) const;

  /// For one who holds rows out, and watches how the training does on them.
  struct Watch {
    std::span<const std::uint32_t> rows;  ///< To learn from; empty: all.
    /// Looks at the parameters, a block of `kernel`, after the first pass, the second, ...; false
    /// ends the training.
    std::function<bool(std::uint32_t epoch, GradientKernel<T>& kernel, const T* parameters)>
        after_epoch;
  };

  /// See train_shard(). Training in full batches cannot be watched.
  [[nodiscard]] TrainingResult train(const TrainingRule& rule,
                                     const SampleRows<T>& samples,
                                     std::string_view parameters,
                                     const TaskPosition& position,
                                     const std::stop_token& stop,
                                     const Watch& watch = {});

  [[nodiscard]] const GradientKernel<T>& kernel() const { return *kernel_; }

 private:
  TrainingResult descend(const TrainingRule& rule,
                         const SampleRows<T>& samples,
                         const std::stop_token& stop);
  TrainingResult step_by_batch(const TrainingRule& rule,
                               const SampleRows<T>& samples,
                               const TaskPosition& position,
                               const std::stop_token& stop,
                               const Watch& watch);
  T* whole_descent();

  TrainingRule rule_;  // of the network and the optimiser; what differs between jobs is not read
  std::unique_ptr<GradientKernel<T>> kernel_;
  BatchOptimizer<T> optimizer_;
  AlignedArray<T> block_;    // parameters
  AlignedArray<T> descent_;  // for batches that pass in parts, or none
};

extern template class BatchTrainer<float>;
extern template class BatchTrainer<double>;

}  // namespace gradmill::ml
