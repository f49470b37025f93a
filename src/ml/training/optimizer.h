// Mini-batch optimisers.
#pragma once

#include <cstddef>
#include <cstdint>

#include "ml/kernel/kernels.h"
#include "ml/numerics/aligned.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Applies SGD, Nesterov momentum or AdamW to a flat parameter buffer.
///
/// Call start() once per task, begin_step() once per batch, and then update_chunk() for each chunk
/// of the buffer. Only update_chunk() may be called concurrently, and only for disjoint chunks.
template <class T>
class BatchOptimizer {
 public:
  BatchOptimizer(Optimizer optimizer, std::size_t size, const Kernels& set = kernels());

  /// Resets the optimiser state and reads the hyperparameters from `rule`, which must specify the
  /// optimiser that was passed to the constructor.
  void start(const TrainingConfig& rule);

  /// Begins an optimiser step for a batch of `rows` rows, with the learning rate multiplied by
  /// `factor`.
  void begin_step(double factor, std::size_t rows);
  /// Applies the optimiser's update to the elements [offset, offset + size) of `parameters`.
  /// `negative_gradient`, [size], is summed over the batch. `inputs` is the layer's fan-in, or 0
  /// for biases. `factor` multiplies the learning rate.
  void update_chunk(T* parameters,
                    const T* negative_gradient,
                    std::size_t offset,
                    std::size_t size,
                    std::size_t inputs,
                    double factor = 1);

  /// Returns Adam's coefficients in the current step. `inputs` is as for update_chunk().
  [[nodiscard]] AdamStep<T> adam_coefficients(std::size_t inputs) const;

  /// What the optimiser carries from one step to the next. The arrays have the layout of the
  /// parameters, and are empty if the optimiser does not use them.
  struct State {
    AlignedArray<T> first;   ///< The velocity, or Adam's first moment.
    AlignedArray<T> second;  ///< Adam's second moment.
    double beta1_power = 1;
    double beta2_power = 1;
  };
  /// Gives checkpoints access to the state between two steps.
  [[nodiscard]] State& state() { return state_; }
  [[nodiscard]] const State& state() const { return state_; }

 private:
  [[nodiscard]] T layer_scale(std::size_t inputs) const;

  const KernelTable<T>& table_;
  Optimizer optimizer_;
  double learning_rate_ = 0;
  double weight_decay_ = 0;
  double learning_rate_fan_in_ = 0;
  T momentum_ = 0;
  State state_;
  T scheduled_rate_ = 0;
  T keep_ = 1;
  T scale_ = 1;
  AdamStep<T> adam_{};
};

extern template class BatchOptimizer<float>;
extern template class BatchOptimizer<double>;

}  // namespace gradmill::ml
