// Converts job states, progress and commands to and from Thrift.
#pragma once

#include <wire/coordinator_types.h>

#include "gradmill/progress.h"
#include "protocol/job_status.h"

namespace gradmill::wire {

[[nodiscard]] JobState::type to_wire(gradmill::JobState state);
[[nodiscard]] constexpr bool has_ended(JobState::type state) {
  return state >= JobState::SUCCEEDED;
}

/// Sets the progress fields of a JobStatus or a JobSummary.
template <class Report>
void set_progress(Report& report, const JobProgress& progress) {
  report.stage = progress.stage;
  report.progress = progress.fraction;
  report.work_unit = progress.unit;
  report.work_done = static_cast<std::int64_t>(progress.done);
  report.work_total = static_cast<std::int64_t>(progress.total);
  report.work_per_second = progress.rate.value_or(0);
  report.__isset.work_per_second = progress.rate.has_value();
  report.seconds_left = progress.seconds_left.value_or(0);
  report.__isset.seconds_left = progress.seconds_left.has_value();
}
[[nodiscard]] JobProgress progress_from(const JobStatus& status);

[[nodiscard]] JobCommand::type to_wire(gradmill::JobCommand command);
/// Throws Error(kInvalidInput) that names the field.
[[nodiscard]] gradmill::JobCommand command_from(JobCommand::type command);

}  // namespace gradmill::wire
