// Trains convolutional networks with PyTorch, in a confined worker process.
#pragma once

#include <memory>
#include <stop_token>

#include "ml/learners/cnn/cnn_config.h"
#include "ml/learners/cnn/network_trainer.h"

namespace gradmill::model {

/// Implements ml::FitControl::open_trainer. Later trainers reuse the worker, which takes seconds to
/// start. Throws Error(kCancelled) or Error(kFailed). Thread-safe.
[[nodiscard]] std::unique_ptr<ml::NetworkTrainer> open_torch_trainer(const ml::CnnConfig& config,
                                                                     int threads,
                                                                     const std::stop_token& stop);

}  // namespace gradmill::model
