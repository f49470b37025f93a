// The control loop that matches the number of nodes to the demand.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "coordinator/autoscale/node_group.h"
#include "coordinator/autoscale/scaling_policy.h"
#include "coordinator/scheduler/views.h"

namespace gradmill::coordinator {

struct AutoscalerOptions {
  ScalingRule rule{};
  Duration start_timeout = std::chrono::hours(1);  ///< How long jobs wait for requested nodes.
  bool releases_on_stop = false;                   ///< Whether the destructor releases all nodes.
};

/// Samples the load on a thread of its own, and applies a ScalingPolicy to a NodeGroup. Failures
/// are logged, shown to the waiting jobs, and retried with exponential backoff.
class Autoscaler {
 public:
  /// Called on the autoscaler's thread.
  struct Hooks {
    std::function<bool()> is_leader;
    std::function<ClusterLoad()> load;
    std::function<void(const Provisioning&)> publish;  ///< Receives each change.
  };

  Autoscaler(const AutoscalerOptions& options, std::unique_ptr<NodeGroup> group, Hooks hooks);

 private:
  void run(const std::stop_token& stop);
  void step(TimePoint now);
  void reconcile(const ClusterLoad& load, TimePoint now);
  void resize(std::uint32_t nodes);
  void record_failure(const std::string& message);
  [[nodiscard]] Provisioning status(TimePoint now) const;

  const AutoscalerOptions options_;
  const std::unique_ptr<NodeGroup> group_;
  const Hooks hooks_;

  std::optional<ScalingPolicy> policy_;  // Set once the group's size is known.
  std::uint32_t desired_ = 0;
  std::uint32_t live_nodes_ = 0;
  TimePoint waiting_since_{};  // When a node last came or went, or none was missing.
  TimePoint reconcile_at_{};
  Duration backoff_{};
  std::string failure_;  // Empty if the latest call to the manager succeeded.
  std::optional<Provisioning> published_;
  std::jthread thread_;  // Last, because it uses all other members.
};

}  // namespace gradmill::coordinator
