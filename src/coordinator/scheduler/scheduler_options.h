// The scheduler's configuration. docs/design/scheduling.md explains the rules.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/time.h"
#include "protocol/job_priority.h"
#include "protocol/retention.h"

namespace gradmill::coordinator {

/// How long a node may be silent. Duration::max() means forever.
struct FailureDetection {
  Duration suspect_after = std::chrono::seconds(3);  ///< Then it gets no new tasks.
  Duration failed_after = std::chrono::seconds(5);   ///< Then its tasks are reassigned.
  Duration forget_after = std::chrono::minutes(10);  ///< Then a joined node is forgotten.
};

struct SchedulerOptions {
  /// Fails a job that no node accepts for this long. If unset, a job waits for absent nodes, and
  /// fails only after a minute of refusals or of autoscaling errors.
  std::optional<Duration> capacity_timeout{};
  FailureDetection detection{};
  Duration lease = std::chrono::seconds(1);
  Duration checkpoint_interval = std::chrono::seconds(8);
  Retention retention{};  ///< The scheduler removes ended jobs beyond `retention.jobs`.
  /// How long a result that nobody has fetched is exempt from `retention`.
  std::chrono::milliseconds keep_unfetched = std::chrono::days(7);
  std::size_t running_jobs_max = 16;  ///< Per priority.
  SchedulingMode scheduling = SchedulingMode::kGlobal;
  std::uint64_t epoch = 1;   ///< The leader's epoch, which is part of every attempt id.
  std::int64_t wall_ms = 0;  ///< The Unix time at TimePoint{}.
  std::uint64_t seed = 1;    ///< For backoff jitter.
  /// Returns whether the version of `model` that a job registered when it ended still exists. Such
  /// a job never expires. If empty, no job has a version.
  std::function<bool(const std::string& model, const std::string& job, std::int64_t ended_ms)>
      has_version{};
};

}  // namespace gradmill::coordinator
