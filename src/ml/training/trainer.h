// Runs consecutive training tasks without reallocating memory.
#pragma once

#include <memory>
#include <stop_token>
#include <string_view>

#include "ml/samples.h"
#include "ml/training/training_result.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Trains a network on one data shard per task, like train_shard(), but reuses its buffers while
/// consecutive tasks have the same architecture and optimiser. Not thread-safe.
class Trainer {
 public:
  /// Creates a trainer that uses up to `threads` threads per task.
  explicit Trainer(int threads);
  Trainer(Trainer&&) noexcept;
  Trainer& operator=(Trainer&&) noexcept;
  ~Trainer();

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
