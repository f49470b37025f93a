// The simulated database.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "coordinator/scheduler/record.h"

namespace gradmill::simulation {

/// The state that survives a coordinator.
struct Store {
  std::uint64_t epoch = 0;  ///< Only the coordinator with this epoch may write.
  TimePoint stalled_until{};
  SchedulingMode scheduling = SchedulingMode::kGlobal;
  std::map<std::string, coordinator::StoredJob> jobs;  ///< Includes removed jobs, for the checks.
  std::vector<std::string> retained;                   ///< The other jobs, in order of submission.
  std::map<Address, coordinator::StoredNode> nodes;
  std::map<BlobRef, Blob> blobs;  ///< The inputs and the committed outputs.

  void apply(const coordinator::Record& record);
  [[nodiscard]] bool is_resumable(const std::string& job) const;
  [[nodiscard]] std::vector<coordinator::StoredJob> load_jobs() const;
  [[nodiscard]] std::vector<coordinator::StoredNode> load_nodes() const;
};

}  // namespace gradmill::simulation
