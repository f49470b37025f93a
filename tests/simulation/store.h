// The simulated database.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "coordinator/scheduler/record.h"

namespace gradmill::simulation {

/// The S3 service of a cluster that has one. Scenarios may change these at any time.
struct ObjectService {
  Duration latency = std::chrono::milliseconds(5);  ///< An upper bound for each transfer.
  bool is_failing = false;
  double expiry_probability = 0;  ///< That a URL expires before it is used.
};

/// The state that survives a coordinator.
struct Store {
  std::uint64_t epoch = 0;  ///< Only the coordinator with this epoch may write.
  TimePoint stalled_until{};
  std::optional<ObjectService> objects;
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
