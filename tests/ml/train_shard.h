// Runs one training task with a new Trainer.
#pragma once

#include "ml/training/initial_parameters.h"
#include "ml/training/trainer.h"

namespace gradmill::ml {

inline TrainingResult train_shard(const TrainingConfig& rule,
                                  const Samples& samples,
                                  std::string_view parameters,
                                  const TaskPosition& position,
                                  int threads,
                                  const std::stop_token& stop) {
  return Trainer(threads).train(rule, samples, parameters, position, stop);
}

}  // namespace gradmill::ml
