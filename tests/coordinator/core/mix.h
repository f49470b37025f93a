// Unequal jobs on unequal nodes, drawn from a seed and played in simulated time.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "coordinator/core/scheduler/scheduler.h"

namespace gradmill::coordinator {

/// A job that never ends, or is followed by one like it.
struct MixedJob {
  std::string id;
  bool predicts = false;            ///< Then its batches have the rows of the first task.
  std::vector<std::uint64_t> rows;  ///< Of the tasks of a round.
  double seconds_per_row = 0;       ///< On any node, beside a small cost of each task.
  double overstated = 1;            ///< Its specification suggests so many times the true work.
  double pause = 0;                 ///< Seconds between its rounds.
  JobPriority priority;
  std::optional<NodeId> too_small{};
  bool finds_out_late = false;       ///< That node says each time that it has no memory at present.
  double submitted = 0;              ///< Seconds from the start.
  std::uint32_t rounds = 1'000'000;  ///< After these and a pause the next job comes.

  [[nodiscard]] double seconds_of(std::uint64_t task_rows) const;
  [[nodiscard]] double longest_task() const;
};

/// Nodes, and what they are given to do.
struct Mix {
  std::string policy;
  SchedulingMode mode = SchedulingMode::kGlobal;
  std::vector<std::uint32_t> slots;  ///< By node.
  std::vector<MixedJob> jobs;
  std::optional<double> stopped_at{};   ///< Then the coordinator does not run for a minute.
  std::optional<double> mode_set_at{};  ///< Until then it is the other mode.
  std::optional<NodeId> slow_node{};
  double slowness = 1;                   ///< So many times as long as others that node takes.
  std::optional<NodeId> broken_node{};   ///< Its results are garbage once service is measured.
  std::uint32_t percent_spoilt = 100;    ///< Of these results.
  std::uint32_t spoilt_max = 1'000'000;  ///< After so many the node is sound again.
  std::uint32_t percent_refused = 0;     ///< Of the offers to any node, or only to the next one.
  std::optional<NodeId> loaded_node{};

  /// Whether the node never does a task once service is measured.
  [[nodiscard]] bool is_useless(NodeId node) const;
};

/// What a job got, once all jobs had been submitted and the tasks from before had ended.
struct Service {
  double slots = 0;  ///< That worked for it, on average, by their speed; a task counts once.
  int copies = 0;    ///< Of its tasks.
  /// The part of the time in which its tasks waited and none was out, beside an idle node that
  /// could have done them.
  double stalled = 0;
};

/// The same seed gives the same mix with any standard library.
[[nodiscard]] Mix draw_mix(std::uint64_t seed);
/// The service of each job, in their order.
[[nodiscard]] std::vector<Service> play(const Mix& mix);
std::ostream& operator<<(std::ostream& out, const Mix& mix);

}  // namespace gradmill::coordinator
