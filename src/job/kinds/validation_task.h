// Selects and validates an ensemble on a node.
#pragma once

#include <vector>

#include "job/durable.h"
#include "job/stage.h"
#include "job/task.h"
#include "protocol/validation_result.h"

namespace gradmill::job {

inline constexpr const char* kValidationStage = "validate";
/// The TaskKey::round of validations, which puts them ahead of the waiting fits.
inline constexpr std::uint32_t kValidationRound = 0;

/// Returns whether an ensemble job has so many rows that validation is worth a task.
[[nodiscard]] bool is_costly_to_validate(const Definition& definition);

/// Returns the task that computes evaluation::validate(). The `results` need digests.
[[nodiscard]] Task validation_task(const JobSpecification& specification,
                                   std::vector<Blob> results);
/// The Stage of that task.
[[nodiscard]] std::string run_validation(const StageInput& input);
/// Decodes a result that has passed the task's verification.
[[nodiscard]] ValidationResult validation_of(const TaskResult& result);

}  // namespace gradmill::job
