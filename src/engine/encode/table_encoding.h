// The encode stage for tables that one process holds.
#pragma once

#include "engine/plan/table_plan.h"

namespace gradmill::engine {

/// Encodes the planned rows into shards, and completes the learners. finish_job() must follow.
[[nodiscard]] TrainingJob encode_planned_table(TablePlan plan);

/// Notes the recipe of a job that has its shards, and stores its warnings in its plan. Throws
/// Error(kInvalidInput) if a coordinator would reject the job.
void finish_job(TrainingJob& job, const TrainingOptions& options);

}  // namespace gradmill::engine
