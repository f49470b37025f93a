// Training with a GradientKernel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <stop_token>
#include <string_view>
#include <vector>

#include "ml/gradient/gradient_kernel.h"
#include "ml/inputs/sample_rows.h"
#include "ml/numerics/aligned.h"
#include "ml/training/compact_training.h"
#include "ml/training/optimizer.h"
#include "ml/training/training_result.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// A network and its optimiser between two steps. The vectors are in layer order, independent of
/// the kernel; see BatchOptimizer::State.
template <class T>
struct TrainerSnapshot {
  std::vector<T> parameters;
  std::vector<T> first;
  std::vector<T> second;
  double beta1_power = 1;
  double beta2_power = 1;
  std::vector<T> inputs{};  ///< See CompactTraining::state().
};

/// Selects the mini-batch steps [first, end) of a task that has `end` steps in all.
struct StepRange {
  TaskPosition position{};
  std::span<const std::uint32_t> rows{};  ///< Indices of the training rows; empty means all rows.
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};

/// Receives a step's row count and summed loss. Returning false stops training.
using AfterStep = std::function<bool(std::size_t rows, double loss)>;

/// Runs training tasks for one network architecture and optimiser, reusing its buffers between
/// tasks. Not thread-safe.
template <class T>
class BatchTrainer {
 public:
  /// Throws Error(kInvalidInput) if the input layout does not suit the rest of `rule`.
  BatchTrainer(const TrainingConfig& rule, int threads);

  /// Returns whether the training configuration `rule` has the architecture, loss and optimiser
  /// this trainer was built for.
  [[nodiscard]] bool is_compatible(const TrainingConfig& rule) const;

  /// Trains a network on one data shard, starting from `parameters`, and returns the parameter
  /// update (see Trainer::train()).
  [[nodiscard]] TrainingResult train(const TrainingConfig& rule,
                                     const SampleRows<T>& samples,
                                     std::string_view parameters,
                                     const TaskPosition& position,
                                     const std::stop_token& stop);

  /// Loads `parameters` and resets the optimiser.
  void start(const TrainingConfig& rule,
             std::span<const T> parameters,
             std::span<const float> relevance = {});
  /// Takes mini-batch steps from the current state. `stop` may interrupt a step, which is then not
  /// reported and leaves the state unspecified.
  void run_steps(const TrainingConfig& rule,
                 const SampleRows<T>& samples,
                 const StepRange& range,
                 const std::stop_token& stop,
                 const AfterStep& after_step);

  [[nodiscard]] TrainerSnapshot<T> snapshot() const;
  /// Continues from a snapshot; call it after start(). Returns false if the sizes do not match.
  [[nodiscard]] bool restore(const TrainerSnapshot<T>& snapshot);

  [[nodiscard]] GradientKernel<T>& kernel() { return *kernel_; }
  /// Returns the current parameters in the kernel's layout.
  [[nodiscard]] std::span<const T> block() const { return {block_.data(), block_.size()}; }
  /// Converts parameters or moments from the kernel's layout to layer order. An empty buffer stays
  /// empty.
  [[nodiscard]] std::vector<T> flatten(std::span<const T> buffer) const;
  /// The inverse of flatten(). Returns false if the sizes do not match.
  [[nodiscard]] bool unflatten(std::span<const T> flat, std::span<T> buffer) const;

 private:
  TrainingResult train_full_batch(const TrainingConfig& rule,
                                  const SampleRows<T>& samples,
                                  const std::stop_token& stop);
  TrainingResult train_mini_batches(const TrainingConfig& rule,
                                    const SampleRows<T>& samples,
                                    const TaskPosition& position,
                                    const std::stop_token& stop);
  T* full_gradient_buffer();
  [[nodiscard]] std::size_t flat_size(std::size_t buffer_size) const;

  TrainingConfig rule_;  // only the fields that is_compatible() compares are used
  std::unique_ptr<CompactInputs<T>> inputs_;     // null without an input layout
  std::unique_ptr<CompactTraining<T>> compact_;  // likewise
  std::unique_ptr<GradientKernel<T>> kernel_;
  BatchOptimizer<T> optimizer_;
  AlignedArray<T> block_;              // the parameters, in the kernel's layout
  AlignedArray<T> negative_gradient_;  // the full negative gradient; allocated on demand
};

extern template class BatchTrainer<float>;
extern template class BatchTrainer<double>;

}  // namespace gradmill::ml
