// Prepares a training job on a large table by map and reduce: split, profile, plan, encode and
// join.
#pragma once

#include <functional>

#include "pipeline/plan/training_job.h"
#include "pipeline/split/manifest.h"
#include "pipeline/split/stage_runner.h"

namespace gradmill::pipeline {

/// Lets this process run the tasks of plan_and_encode_partitions().
void register_training_stages();

/// The counterpart of plan_and_encode() for the files of `manifest`. The job depends on the files
/// and the order of their rows, but not on `runner`.
///
/// Calls `read_whole` instead if the table is small, cannot be split or is mostly unlabelled, or if
/// the job does not train a new model by the default recipe. A large table then gets a note.
[[nodiscard]] TrainingJob plan_and_encode_partitions(
    const Manifest& manifest,
    const TrainingOptions& options,
    StageRunner& runner,
    const std::function<TrainingJob()>& read_whole);

}  // namespace gradmill::pipeline
