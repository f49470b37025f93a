// Observes attempts and records, for statistics, timelines and metrics.
#pragma once

#include <string_view>

#include "coordinator/scheduler/action.h"

namespace gradmill::coordinator {

/// Called under the scheduler's lock, so methods must be quick and must not call back.
class WorkListener {
 public:
  virtual ~WorkListener() = default;

  virtual void attempt_started(const StartAttempt& /*attempt*/, const Address& /*node*/) {}
  /// Follows each attempt_started() exactly once.
  virtual void attempt_ended(const TaskId& task,
                             const Address& node,
                             const AttemptOutcome& outcome) = 0;
  /// Reports a record that is about to be saved. `kind` is its job's kind, if it has a job.
  virtual void recorded(const Record& record, std::string_view kind) = 0;
};

}  // namespace gradmill::coordinator
