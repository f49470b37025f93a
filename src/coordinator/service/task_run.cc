#include "coordinator/service/task_run.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "base/error.h"
#include "coordinator/core/round/result_check.h"
#include "coordinator/service/batch_rows.h"
#include "formats/shard_blob.h"

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::milliseconds kWait{1000};
// A call holds the room of its message at the node until it is answered. There is room for offers
// of this size in all slots; of a larger one, a call of its own waits for the result.
constexpr std::uint64_t kWaitingBytesMax = 256 << 10;
// A node that still lacks blobs after so many deliveries is at fault.
constexpr int kDeliveriesMax = 3;
// So many blobs are known to be with a node; others are sent once more.
constexpr std::size_t kSentKept = 64;

/// The state of one run.
class TaskRun {
 public:
  TaskRun(NodeLink& link, const TaskOffer& offer, SentBlobs& sent, const TaskRunHooks& hooks)
      : link_(link), offer_(offer), sent_(sent), hooks_(hooks) {}

  TaskOutcome run() {
    if (offer_.rows && !load_shard()) {
      return TaskLost{LossReason::kCancelled, std::nullopt};
    }
    TaskAnswer answer = send_offer();
    for (;;) {
      if (answer.task != offer_.id) {
        return TaskFailed{LossReason::kInvalidResult, "responded for the wrong task attempt"};
      }
      switch (answer.state) {
        case TaskState::kRunning:
          hooks_.accepted();
          if (!hooks_.wanted()) {
            return cancel();
          }
          answer = link_.poll_task(offer_.id, kWait);
          break;
        case TaskState::kMissing:
          hooks_.taken();
          try {
            if (!deliver(answer)) {
              return cancel();
            }
          } catch (const BlobTooLarge& error) {
            link_.cancel_task(offer_.id);  // Else the node keeps its room for what never comes.
            return TaskFailed{LossReason::kTooLarge, error.what()};
          } catch (const PeerOutOfMemory&) {
            // A failure, as when it has none to compute: a lost call would be tried for ever.
            link_.cancel_task(offer_.id);
            return TaskFailed{LossReason::kNodeError, "out of memory"};
          }
          answer = send_offer();
          break;
        case TaskState::kDone:
          return finish(answer);
        case TaskState::kRefused:
          return TaskRefused{};
        case TaskState::kFailed:
          return TaskFailed{answer.too_large ? LossReason::kTooLarge : LossReason::kNodeError,
                            answer.message};
        case TaskState::kDiverged:
          return offer_.rows ? TaskOutcome(TaskFailed{LossReason::kInvalidResult,
                                                      "reported divergence for a prediction task"})
                             : TaskDiverged{};
        case TaskState::kBusy:
          return TaskLost{answer.works_for_others ? LossReason::kWorksForOthers : LossReason::kBusy,
                          std::nullopt};
        case TaskState::kCancelled:
          return TaskLost{LossReason::kCancelled, std::nullopt};
        case TaskState::kNotFound:
          return TaskLost{LossReason::kNotFound, std::nullopt};
      }
    }
  }

 private:
  TaskOutcome cancel() {
    link_.cancel_task(offer_.id);
    return TaskLost{LossReason::kCancelled, std::nullopt};
  }

  TaskAnswer send_offer() {
    const BlobRef& weights = offer_.weights.ref;
    Enclosure enclosed;
    enclosed.weights = weights.bytes <= kInlineBytesMax && sent_.mark(weights.digest);
    if (offer_.rows) {
      enclosed.rows = rows_of(shard(), *offer_.rows);
    }
    const std::uint64_t bytes =
        (enclosed.weights ? weights.bytes : 0) + (enclosed.rows ? enclosed.rows->values.size() : 0);
    // A prompt one is known to have begun whatever becomes of its node.
    const bool is_answered_at_once = offer_.prompt || bytes > kWaitingBytesMax;
    const std::chrono::milliseconds wait =
        is_answered_at_once ? std::chrono::milliseconds(0) : kWait;
    offered_at_ = std::chrono::steady_clock::now();
    return link_.run_task(offer_, enclosed, wait);
  }

  /// Sends what the node lacks; false if the job has ended meanwhile.
  bool deliver(const TaskAnswer& answer) {
    if (++deliveries_ > kDeliveriesMax) {
      throw Error(ErrorCode::kFailed, "still reports blobs as missing after receiving them");
    }
    for (const Digest& digest : answer.missing) {
      if (!hooks_.wanted()) {
        return false;
      }
      const bool weights = digest == offer_.weights.ref.digest;
      if (weights && offer_.weights.ref.bytes <= kInlineBytesMax) {
        sent_.forget(digest);  // They go along with the offer.
        continue;
      }
      if (!weights && digest != offer_.shard.digest) {
        throw Error(ErrorCode::kFailed, "requested a blob that does not belong to its task");
      }
      if (!weights && !load_shard()) {
        return false;
      }
      const Blob& blob = weights ? offer_.weights : shard_;
      if (!sent_.put(digest, offered_at_, [&] { return put_if_wanted(blob); })) {
        return false;
      }
    }
    return true;
  }

  bool put_if_wanted(const Blob& blob) {
    if (!hooks_.wanted()) {  // It may have waited long for its turn.
      return false;
    }
    link_.put_blob(blob);
    return true;
  }

  /// The delta; nothing if its bytes are not those of its name.
  std::optional<Blob> fetch(const TaskAnswer& answer) {
    if (answer.delta_bytes != nullptr) {
      return Blob{{{}, answer.delta_bytes->size()}, answer.delta_bytes};
    }
    try {
      return link_.get_blob(answer.delta);
    } catch (const Error& error) {
      if (error.code() != ErrorCode::kInvalidInput) {
        throw;
      }
      sent_.clear();
      return std::nullopt;
    }
  }

  TaskOutcome finish(const TaskAnswer& answer) {
    // Checked before anything is fetched: a hostile size costs no memory.
    if (const std::optional<std::string> defect = defect_of_size(answer, offer_)) {
      return TaskFailed{LossReason::kInvalidResult, *defect};
    }
    const std::optional<Blob> fetched = fetch(answer);
    if (!fetched) {
      return TaskFailed{LossReason::kInvalidResult,
                        "sent a delta that does not match its checksum"};
    }
    const Blob& delta = *fetched;
    if (const std::optional<std::string> defect = defect_of(answer, delta, offer_)) {
      return TaskFailed{LossReason::kInvalidResult, *defect};
    }
    TaskResult result{.delta = delta,
                      .loss = answer.loss,
                      .epochs = answer.epochs,
                      .compute_seconds = answer.compute_seconds,
                      .delay_seconds = answer.delay_seconds};
    if (offer_.job->is_ensemble() && delta.ref.digest == Digest{}) {
      result.delta.ref.digest = sha256(*delta.bytes);  // The store addresses members by digest.
    }
    if (offer_.rows) {
      apply_labels(shard(), *offer_.rows, offer_.job->prediction()->model, result);
    }
    return result;
  }

  /// Loads the task's shard, waiting out an outage of the store, which is not the node's fault.
  /// Returns false if the task should be abandoned.
  bool load_shard() {
    constexpr std::chrono::milliseconds kRetryDelay{200};
    while (shard_.bytes == nullptr) {
      try {
        shard_ = hooks_.load_shard();
      } catch (const Error& error) {
        if (error.code() != ErrorCode::kUnavailable || !hooks_.wanted()) {
          return false;
        }
        hooks_.taken();  // The wait must not count towards the capacity timeout.
        std::this_thread::sleep_for(kRetryDelay);
      }
    }
    return true;
  }

  /// The shard of a prediction task.
  [[nodiscard]] formats::ShardView shard() const { return formats::view_shard(*shard_.bytes); }

  NodeLink& link_;
  const TaskOffer& offer_;
  Blob shard_;
  SentBlobs& sent_;
  const TaskRunHooks& hooks_;
  SentBlobs::TimePoint offered_at_{};  // last
  int deliveries_ = 0;
};

}  // namespace

bool SentBlobs::put(const Digest& digest, TimePoint asked_at, const std::function<bool()>& send) {
  {
    std::unique_lock lock(mutex_);
    put_ended_.wait(lock, [&] { return !under_way_.contains(digest); });
    if (const auto put = put_at_.find(digest); put != put_at_.end() && put->second > asked_at) {
      return true;
    }
    under_way_.insert(digest);
  }
  bool is_sent = false;
  try {
    is_sent = send();
    if (is_sent) {
      note_put(digest);
    }
  } catch (...) {
    end_put(digest);
    throw;
  }
  end_put(digest);
  return is_sent;
}

void SentBlobs::note_put(const Digest& digest) {
  const std::lock_guard lock(mutex_);
  if (put_at_.size() >= kSentKept) {
    put_at_.erase(
        std::ranges::min_element(put_at_, {}, [](const auto& put) { return put.second; }));
  }
  put_at_[digest] = std::chrono::steady_clock::now();
}

void SentBlobs::end_put(const Digest& digest) {
  const std::lock_guard lock(mutex_);
  under_way_.erase(digest);
  put_ended_.notify_all();
}

bool SentBlobs::mark(const Digest& digest) {
  const std::lock_guard lock(mutex_);
  if (sent_.size() >= kSentKept && !sent_.contains(digest)) {
    sent_.clear();
  }
  return sent_.insert(digest).second;
}

void SentBlobs::forget(const Digest& digest) {
  const std::lock_guard lock(mutex_);
  sent_.erase(digest);
}

void SentBlobs::clear() {
  const std::lock_guard lock(mutex_);
  sent_.clear();
}

TaskOutcome run_task(NodeLink& link,
                     const TaskOffer& offer,
                     SentBlobs& sent,
                     const TaskRunHooks& hooks) {
  try {
    return TaskRun(link, offer, sent, hooks).run();
  } catch (const std::exception&) {
    sent.clear();
    return loss_by_exception();
  }
}

TaskLost loss_by_exception() {
  try {
    throw;
  } catch (const OutOfResources&) {
    return {LossReason::kOutOfMemory, std::nullopt};
  } catch (const Error& error) {
    return {LossReason::kConnectionLost, error.what()};
  } catch (const std::exception&) {  // No thread, descriptor or memory left here.
    return {LossReason::kOutOfMemory, std::nullopt};
  }
}

}  // namespace gradmill::coordinator
