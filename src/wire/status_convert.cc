#include "wire/status_convert.h"

#include "wire/wire_convert.h"

namespace gradmill::wire {
namespace {

constexpr EnumTable<gradmill::JobState, JobState::type, 7> kJobStates = {{
    {gradmill::JobState::kPending, JobState::PENDING},
    {gradmill::JobState::kRunning, JobState::RUNNING},
    {gradmill::JobState::kRecovering, JobState::RECOVERING},
    {gradmill::JobState::kPaused, JobState::PAUSED},
    {gradmill::JobState::kSucceeded, JobState::SUCCEEDED},
    {gradmill::JobState::kFailed, JobState::FAILED},
    {gradmill::JobState::kCancelled, JobState::CANCELLED},
}};

constexpr EnumTable<gradmill::JobCommand, JobCommand::type, 3> kCommands = {{
    {gradmill::JobCommand::kCancel, JobCommand::CANCEL},
    {gradmill::JobCommand::kPause, JobCommand::PAUSE},
    {gradmill::JobCommand::kResume, JobCommand::RESUME},
}};

}  // namespace

JobState::type to_wire(gradmill::JobState state) { return to_wire(state, kJobStates); }

JobProgress progress_from(const JobStatus& status) {
  return {status.stage,
          status.progress,
          status.work_unit,
          static_cast<std::uint64_t>(status.work_done),
          static_cast<std::uint64_t>(status.work_total),
          status.__isset.work_per_second ? std::optional(status.work_per_second) : std::nullopt,
          status.__isset.seconds_left ? std::optional(status.seconds_left) : std::nullopt};
}

JobCommand::type to_wire(gradmill::JobCommand command) { return to_wire(command, kCommands); }

gradmill::JobCommand command_from(JobCommand::type command) {
  return enum_from(command, kCommands, "the command");
}

}  // namespace gradmill::wire
