// The entry point of a task that trains one shard for one round.
#pragma once

#include <memory>
#include <stop_token>
#include <string_view>

#include "ml/training/samples.h"
#include "ml/training/training_result.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Trains a network on one data shard per task. It reuses its buffers while
/// consecutive tasks have the same architecture and optimiser. Not thread-safe.
class Trainer {
 public:
  /// Creates a trainer that uses up to `threads` threads per task.
  explicit Trainer(int threads);
  Trainer(Trainer&&) noexcept;
  Trainer& operator=(Trainer&&) noexcept;
  ~Trainer();

  /// Trains on one shard, starting from `parameters` (weight_bytes() bytes, little endian), and
  /// returns the parameter update. For ensembles, see run_fit().
  ///
  /// Full-batch gradient descent takes one step per epoch along the summed gradient, and stops
  /// early when the loss converges. The other optimisers use the mean gradient of each mini-batch;
  /// their row order and learning rate schedule continue from one round to the next.
  ///
  /// The result is bit-identical for any number of threads. `stop` is checked between steps, and
  /// also within the steps of large networks.
  [[nodiscard]] TrainingResult train(const TrainingConfig& rule,
                                     const Samples& samples,
                                     std::string_view parameters,
                                     const TaskPosition& position,
                                     const std::stop_token& stop);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace gradmill::ml
