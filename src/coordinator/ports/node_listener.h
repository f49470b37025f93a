// How model serving shares the scheduler's knowledge of node health.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "coordinator/scheduler/views.h"

namespace gradmill::coordinator {

class NodeListener {
 public:
  virtual ~NodeListener() = default;

  /// Reports a new, changed or forgotten member. Called under the scheduler's lock, so it must be
  /// quick and must not call back.
  virtual void node_changed(const Node& node) = 0;
};

/// Forwards to Scheduler::node_served(). It takes the scheduler's lock, so hold no other lock, and
/// report a success only while the node's circuit breaker is not closed.
using NodeHealthReporter =
    std::function<void(NodeId node, const std::optional<std::string>& fault)>;

}  // namespace gradmill::coordinator
