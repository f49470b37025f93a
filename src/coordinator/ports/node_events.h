// What a node session reports to the coordinator, and what it needs from it.
#pragma once

#include <string>

#include "base/buckets.h"
#include "coordinator/ports/direct_store.h"
#include "coordinator/scheduler/action.h"
#include "protocol/task.h"

namespace gradmill::coordinator {

/// Where the large blobs of tasks are. The pointers may be null.
struct ObjectStores {
  DirectStore* store = nullptr;
  SigningBuckets* buckets = nullptr;
  bool nodes_use_buckets = true;  ///< Otherwise the coordinator relays their data.
};

/// Thread-safe; called without a lock. See Scheduler for the meaning of the events.
class NodeEvents {
 public:
  virtual ~NodeEvents() = default;

  virtual void heartbeat(NodeId node, const Heartbeat& beat) = 0;
  virtual void heartbeat_missed(NodeId node, const std::string& why) = 0;
  virtual void node_gone(NodeId node, const std::string& why) = 0;
  virtual void found_no_node(NodeId node, const std::string& what) = 0;
  virtual void attempt_running(NodeId node, const TaskId& task, ml::FitProgress progress) = 0;
  virtual void attempt_ended(NodeId node, const TaskId& task, AttemptOutcome outcome) = 0;

  /// Loads a task's input; see job::BlobLoader.
  [[nodiscard]] virtual Blob load(const BlobRef& blob) = 0;
  [[nodiscard]] virtual ObjectStores object_stores() { return {}; }
};

}  // namespace gradmill::coordinator
