// Makes client requests idempotent and durable.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/service/journal.h"
#include "coordinator/service/recent_calls.h"
#include "coordinator/service/shared_scheduler.h"

namespace gradmill::coordinator {

/// Commits a request's idempotency key, `call`, in the same transaction as the request's changes.
///
/// A retry with the same key changes nothing: it waits for the first attempt and reports the
/// current state. An empty key never matches. NotDurableYet means that a change has been accepted
/// and becomes durable once the store recovers; a retry continues to wait for that.
///
/// All methods except journal(), check_store() and transact() require the scheduler's lock.
class DurableCalls {
 public:
  /// See SharedScheduler.
  using Event = std::function<Actions(TimePoint now)>;

  /// `earlier` holds the stored keys. `scheduler` and `journal` must outlive this object.
  DurableCalls(SharedScheduler& scheduler, Journal& journal, const std::vector<CallMade>& earlier)
      : scheduler_(scheduler), journal_(journal) {
    recent_calls_.restore(earlier);
  }

  [[nodiscard]] Journal& journal() const { return journal_; }

  /// Throws the store's error while commits are failing.
  void check_store();

  /// Returns the Unix time, in milliseconds, at which the call was accepted, if it was.
  [[nodiscard]] std::optional<std::int64_t> accepted_at(const std::string& call) const {
    return recent_calls_.find(call);
  }

  /// Stores the key of a call that needed no change, unless the key is already known.
  void store_key(const std::string& call);

  /// An idempotent Journal::transact(). If an earlier attempt has already committed `call`, returns
  /// the time of that attempt and does not run `prepare`.
  std::optional<std::int64_t> transact(const CallMade& call,
                                       Journal::IfBlocked if_blocked,
                                       const std::function<Journal::Transaction()>& prepare);
  /// Throws NotDurableYet if the transaction of an earlier attempt is still being committed.
  void check_not_pending(const std::string& call) const;

  /// Handles the event of a new call. The key is committed with the event's first record.
  void apply(const std::string& call, const Event& event);

  /// Waits until the changes that apply() has made to `job` are durable; an empty id stands for the
  /// cluster's nodes and settings. Throws NotDurableYet after a few seconds, and
  /// Error(kUnavailable) if the coordinator has stopped without committing them.
  void await_durable(std::unique_lock<std::mutex>& lock, const std::string& job);
  /// Returns whether await_durable() would return at once.
  [[nodiscard]] bool is_durable(const std::string& job) const;

  /// Queues a record in the journal, with the key of the call that caused it.
  void save(Save action);

  /// Drops the bookkeeping of a job that has ended.
  void forget(const std::string& job) { awaited_tickets_.erase(job); }

  /// Reports that the journal has made its last commit.
  void close();

 private:
  [[nodiscard]] std::uint64_t ticket_of(const std::string& job) const;
  /// Adds the idempotency key to a transaction that is about to be committed.
  [[nodiscard]] Journal::Transaction with_key(Journal::Transaction transaction,
                                              const CallMade& call);

  SharedScheduler& scheduler_;
  Journal& journal_;
  std::optional<CallMade> current_call_;  // Set during apply(); emptied once queued.
  std::map<std::string, std::uint64_t> awaited_tickets_;  // By job.
  std::string pending_call_;                              // The key that transact() is committing.
  RecentCalls recent_calls_;
  bool is_journal_closed_ = false;
};

}  // namespace gradmill::coordinator
