// Limits the size of a job's event log.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "coordinator/scheduler/job_event.h"

namespace gradmill::coordinator {

/// Caps the node events per job and coordinator run, because a faulty node can cause any number of
/// them. Not thread-safe.
class EventQuota {
 public:
  static constexpr std::uint32_t kNodeEventsMax = 10'000;

  /// Returns whether to store `event`. Replaces the last admitted event with a truncation notice.
  [[nodiscard]] bool admit(const std::string& job, JobEvent& event);
  void forget(const std::string& job) { node_events_.erase(job); }

 private:
  std::map<std::string, std::uint32_t> node_events_;  // By job.
};

}  // namespace gradmill::coordinator
