// The tasks that read the held-out predictions of a large ensemble: validating it, and choosing its
// next fits.
#pragma once

#include <vector>

#include "job/durable.h"
#include "job/stage.h"
#include "job/task.h"
#include "protocol/validation_result.h"

namespace gradmill::job {

inline constexpr const char* kValidationStage = "validate";
inline constexpr const char* kSelectionStage = "select";
/// The TaskKey::round of both tasks, which puts them ahead of the waiting fits.
inline constexpr std::uint32_t kValidationRound = 0;

/// Returns whether an ensemble job has so many rows that validation is worth a task.
[[nodiscard]] bool is_costly_to_validate(const Definition& definition);

/// Returns the task whose output is the encoded ModelEvaluation of the leading fits' `results`.
/// Here and below, they need digests. Only the task that `is_last` calibrates the intervals.
[[nodiscard]] Task validation_task(const JobSpecification& specification,
                                   std::vector<Blob> results,
                                   bool is_last);
/// Returns the task that computes ml::next_stage(). It precedes the validation of its last fit.
[[nodiscard]] Task selection_task(const JobSpecification& specification, std::vector<Blob> results);
[[nodiscard]] bool is_selection(TaskKey key);
/// Names either task for messages.
[[nodiscard]] std::string validation_task_name(TaskKey key);

/// The Stages of these tasks.
[[nodiscard]] std::string run_validation(const StageInput& input);
[[nodiscard]] std::string run_selection(const StageInput& input);

/// Returns the output of a selection task.
[[nodiscard]] std::string encode_selection(const ml::Stage& stage);

/// Decode results that have passed their task's verification.
[[nodiscard]] ValidationResult validation_of(const TaskResult& result,
                                             const JobSpecification& specification);
[[nodiscard]] ml::Stage selection_of(const TaskResult& result);

}  // namespace gradmill::job
