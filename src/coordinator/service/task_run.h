// One offer from the first call to its outcome.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "coordinator/ports/node_link.h"

namespace gradmill::coordinator {

/// The node's simulated load refused.
struct TaskRefused {};
/// The node tried and failed, or its result is not valid.
struct TaskFailed {
  LossReason reason = LossReason::kInvalidResult;
  std::string why;
};
/// The loss became infinite.
struct TaskDiverged {};
/// The offer came to nothing through no fault of the task; `fault` says what the node did wrong.
struct TaskLost {
  LossReason reason = LossReason::kCancelled;
  std::optional<std::string> fault;
};

using TaskOutcome = std::variant<TaskRefused, TaskResult, TaskFailed, TaskDiverged, TaskLost>;

/// Which blobs a node has been sent since it last lost anything, so that large weights go to it
/// once a round, however many slots it has. Small ones, which go along with offers, go again with
/// those that overtake the first. Thread-safe.
class SentBlobs {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  /// Calls `send` for a blob that the node lacked when it was asked at `asked_at`, unless somebody
  /// else has sent it since; waits while one is at it. False if `send` says that it has not sent
  /// it.
  [[nodiscard]] bool put(const Digest& digest,
                         TimePoint asked_at,
                         const std::function<bool()>& send);
  /// Notes that the node gets the blob now, along with an offer; true if it had not yet.
  bool mark(const Digest& digest);
  /// The node lacks the blob after all.
  void forget(const Digest& digest);
  /// The node may have lost everything.
  void clear();

 private:
  void note_put(const Digest& digest);
  void end_put(const Digest& digest);

  std::mutex mutex_;
  std::condition_variable put_ended_;
  std::set<Digest> sent_;               // along with offers
  std::set<Digest> under_way_;          // by put()
  std::map<Digest, TimePoint> put_at_;  // when their last piece was answered
};

/// What a run needs to know from outside. Each is called without a lock held.
struct TaskRunHooks {
  std::function<void()> taken;       ///< The node wants it, but lacks blobs.
  std::function<void()> accepted;    ///< The node has begun; perhaps called more than once.
  std::function<bool()> wanted;      ///< Whether the result is still wanted.
  std::function<Blob()> load_shard;  ///< Throws like NodeEvents::load_input().
};

/// Offers, sends what is missing, polls until the end, fetches and checks the result. Cancels the
/// task on the node once it is no longer wanted. Throws nothing.
[[nodiscard]] TaskOutcome run_task(NodeLink& link,
                                   const TaskOffer& offer,
                                   SentBlobs& sent,
                                   const TaskRunHooks& hooks);

/// Only in a catch block: what became of a task whose call threw the current exception. What this
/// process lacks is no fault of the node.
[[nodiscard]] TaskLost loss_by_exception();

}  // namespace gradmill::coordinator
