// One task: training on one shard from given weights.
#pragma once

#include <stop_token>
#include <string>
#include <string_view>

#include "ml/samples.h"
#include "ml/training_result.h"
#include "ml/training_rule.h"

namespace gradmill::ml {

/// Trains by `rule` from `parameters` (little endian, weight_bytes()); ensemble.h says how a
/// member of an ensemble is trained.
///
/// kGd, each epoch: take the loss and its gradient over all rows; stop if the loss has changed by
/// min_loss_change for 1500 rows, or less, since the epoch before; step by eta times the gradient.
/// The others step by the mean gradient of a batch; the order of rows and the schedule go on over
/// the rounds.
///
/// The bits depend on the rule, the samples, the parameters and the position alone, not on
/// `threads`. Looks at `stop` between steps, and within those of large networks.
[[nodiscard]] TrainingResult train_shard(const TrainingRule& rule,
                                         const Samples& samples,
                                         std::string_view parameters,
                                         const TaskPosition& position,
                                         int threads,
                                         const std::stop_token& stop);

/// The initial parameters of a job, little endian, in the rule's precision.
[[nodiscard]] std::string initial_parameter_bytes(const TrainingRule& rule);

}  // namespace gradmill::ml
