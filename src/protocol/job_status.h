// Job states, queries and commands.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace gradmill {

/// Users see these names in lower case.
enum class JobState { kPending, kRunning, kRecovering, kPaused, kSucceeded, kFailed, kCancelled };

[[nodiscard]] std::string_view name_of(JobState state);
[[nodiscard]] constexpr bool has_ended(JobState state) { return state >= JobState::kSucceeded; }

/// A long poll for a job's status.
struct JobQuery {
  std::string job;
  std::uint64_t version = 0;       ///< The version in the previous response.
  std::uint32_t rounds_known = 0;  ///< Reports of later rounds are sent.
  bool with_tasks = false;         ///< Whether to include per-task timings.
  /// How long to coalesce updates, unless the job has ended or this is the first query.
  std::chrono::milliseconds gather{0};
};

/// A state change that a user requests.
enum class JobCommand { kCancel, kPause, kResume };

/// The reason of a job that has failed because of its data or options.
inline constexpr const char* kInvalidInputReason = "invalid_input";

/// Returns the error that stands for a failed job. `message` may be an encoded diagnostic.
[[nodiscard]] Error job_error(const std::string& reason, const std::string& message);

}  // namespace gradmill
