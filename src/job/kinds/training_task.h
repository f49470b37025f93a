// Builds the tasks of training jobs.
#pragma once

#include "job/kinds.h"

namespace gradmill::job {

/// Returns the task that trains one shard of a round, or one fit of an ensemble, from `weights`.
[[nodiscard]] Task training_task(const Definition& definition, TaskKey key, const Blob& weights);

}  // namespace gradmill::job
