// Drives one attempt on a node, from the first call to its outcome.
#pragma once

#include <functional>

#include "coordinator/ports/node_events.h"
#include "coordinator/ports/node_link.h"
#include "coordinator/scheduler/action.h"
#include "coordinator/service/direct_access.h"
#include "coordinator/service/upload_tracker.h"

namespace gradmill::coordinator {

/// What the scheduler currently wants of an attempt.
enum class AttemptIntent { kRun, kYield, kCancel };

/// The callbacks of run_attempt(), which calls them without a lock.
struct AttemptHooks {
  std::function<AttemptIntent()> intent;
  std::function<void(ml::FitProgress)> on_running;  ///< Called for each kRunning response.
  job::BlobLoader load;
  ObjectStores stores{};
  NodeAccess* access = nullptr;  ///< If null, the coordinator relays all data.
};

/// Starts an attempt, uploads the inputs that the node lacks, polls until it ends, and fetches and
/// checks the result. Reports every error as an outcome.
[[nodiscard]] AttemptOutcome run_attempt(NodeLink& link,
                                         const StartAttempt& attempt,
                                         UploadTracker& uploads,
                                         const AttemptHooks& hooks);

/// Converts the current exception, thrown by a NodeLink, to an outcome. Call it in a catch block.
[[nodiscard]] AttemptOutcome outcome_of_link_error();

}  // namespace gradmill::coordinator
