// The entry point of a training task.
#pragma once

#include <stop_token>
#include <string>
#include <string_view>

#include "ml/samples.h"
#include "ml/training/training_result.h"
#include "ml/training_config.h"

namespace gradmill::ml {

/// Trains on one shard, starting from `parameters` (weight_bytes() bytes, little endian), and
/// returns the parameter update. For ensembles, see run_fit().
///
/// Full-batch gradient descent takes one step per epoch along the summed gradient, and stops early
/// when the loss converges. The other optimisers use the mean gradient of each mini-batch; their
/// row order and learning rate schedule continue from one round to the next.
///
/// The result is bit-identical for any number of `threads`. `stop` is checked between steps, and
/// also within the steps of large networks.
[[nodiscard]] TrainingResult train_shard(const TrainingConfig& rule,
                                         const Samples& samples,
                                         std::string_view parameters,
                                         const TaskPosition& position,
                                         int threads,
                                         const std::stop_token& stop);

/// Returns the initial parameters of all networks of a job, little endian, in the floating-point
/// type `rule.precision`.
[[nodiscard]] std::string initial_parameter_bytes(const TrainingConfig& rule);

}  // namespace gradmill::ml
