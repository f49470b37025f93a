// Who wants to know what becomes of tasks and jobs, for timelines and metrics.
#pragma once

#include <string_view>

#include "base/address.h"
#include "coordinator/core/record.h"
#include "coordinator/core/round/round.h"
#include "coordinator/service/task_run.h"

namespace gradmill::coordinator {

/// Called under the coordinator's lock: must be short, and must not call back.
class WorkListener {
 public:
  virtual ~WorkListener() = default;
  /// The task, which could go to a node since `ready_at`, goes to this one now.
  virtual void offered(const TaskId& /*task*/, const Address& /*node*/, TimePoint /*ready_at*/) {}
  /// Follows each offer, once.
  virtual void answered(const TaskId& task, const Address& node, const TaskOutcome& outcome) = 0;
  /// The record is on its way to the store. `kind` is that of its job; empty if it has none.
  virtual void recorded(const Record& record, std::string_view kind) = 0;
};

}  // namespace gradmill::coordinator
