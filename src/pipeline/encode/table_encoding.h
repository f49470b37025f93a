// The encode stage for tables that one process holds.
#pragma once

#include "pipeline/plan/table_plan.h"

namespace gradmill::pipeline {

/// Encodes the planned rows into shards, and completes the learners. finish_job() must follow.
[[nodiscard]] TrainingJob encode_planned_table(TablePlan plan);

/// Notes the recipe of a job that has its shards, and stores its warnings in its plan. Throws
/// Error(kInvalidInput) if a coordinator would reject the job.
void finish_job(TrainingJob& job, const TrainingOptions& options);

/// Like Signature::features() and Signature::shard(), but they throw Error(kCancelled) soon after a
/// stop request.
[[nodiscard]] ml::Shard encode_features(const model::Signature& signature,
                                        const table::Table& table,
                                        std::span<const std::uint32_t> rows,
                                        const std::stop_token& stop);
[[nodiscard]] ml::Shard encode_labelled_rows(const model::Signature& signature,
                                             const table::Table& table,
                                             std::span<const std::uint32_t> rows,
                                             const std::stop_token& stop);

}  // namespace gradmill::pipeline
