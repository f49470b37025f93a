// Unequal jobs on unequal nodes, drawn from a seed and played in simulated time.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "coordinator/core/scheduler/scheduler.h"

namespace gradmill::coordinator {

/// A job that never ends.
struct MixedJob {
  std::string id;
  bool predicts = false;            ///< Then its batches have the rows of the first task.
  std::vector<std::uint64_t> rows;  ///< Of the tasks of a round.
  double seconds_per_row = 0;       ///< On any node, beside a small cost of each task.
  double overstated = 1;            ///< Its specification suggests so many times the true work.
  double pause = 0;                 ///< Seconds between its rounds.
  JobPriority priority;
  std::optional<NodeId> too_small{};
  double submitted = 0;  ///< Seconds from the start.

  [[nodiscard]] double seconds_of(std::uint64_t task_rows) const;
  [[nodiscard]] double longest_task() const;
};

/// Healthy nodes of one speed, and what they are given to do.
struct Mix {
  std::string policy;
  SchedulingMode mode = SchedulingMode::kGlobal;
  std::vector<std::uint32_t> slots;  ///< By node.
  std::vector<MixedJob> jobs;
  std::optional<double> stopped_at{};  ///< Then the coordinator does not run for a minute.
};

/// What a job got, once all jobs had been submitted and the tasks from before had ended.
struct Service {
  double slots = 0;  ///< That worked for it, on average; copies do not count.
  int copies = 0;    ///< Of its tasks.
};

/// The same seed gives the same mix with any standard library.
[[nodiscard]] Mix draw_mix(std::uint64_t seed);
/// The service of each job, in their order.
[[nodiscard]] std::vector<Service> play(const Mix& mix);
std::ostream& operator<<(std::ostream& out, const Mix& mix);

}  // namespace gradmill::coordinator
