// Learning rate and dropout schedules.
#pragma once

#include <cstdint>

#include "ml/training_config.h"

namespace gradmill::ml {

/// Returns the learning rate multiplier at `position`, which runs from 0 at the start of the job to
/// 1 at its end. The result is bit-identical on every machine.
[[nodiscard]] double schedule_factor(Schedule schedule, double position);

/// Returns the completed fraction of a training job: (task.round - 1 + step / steps) / task.rounds.
/// `step` is the zero-based optimiser step within the task, which has `steps` steps in total.
[[nodiscard]] double schedule_position(const TaskPosition& task,
                                       std::uint64_t step,
                                       std::uint64_t steps);

/// Returns the dropout rate at `position`, the completed fraction of the job.
[[nodiscard]] double dropout_rate(const TrainingConfig& rule, double position);

}  // namespace gradmill::ml
