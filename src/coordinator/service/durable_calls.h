// Changes that clients ask for, made once and durable.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/service/journal.h"
#include "coordinator/service/recent_calls.h"
#include "coordinator/service/shared_scheduler.h"

namespace gradmill::coordinator {

/// Ties what the scheduler saves to the call that asked for it. A change that has a `call` is made
/// once for all calls with the same one: the others wait for it, and say how things stand. Whoever
/// gives none makes a change of his own. One that throws NotDurableYet is made, and will be durable
/// once the store can take it; the same call again waits on for that.
///
/// All but journal(), check_store() and transact() needs the scheduler's lock.
class DurableCalls {
 public:
  /// `earlier` are those that the store had. The first two must outlive it.
  DurableCalls(SharedScheduler& scheduler, Journal& journal, const std::vector<CallMade>& earlier)
      : scheduler_(scheduler), journal_(journal) {
    recent_calls_.restore(earlier);
  }

  [[nodiscard]] Journal& journal() const { return journal_; }
  /// Throws the store's error while commits are failing.
  void check_store();

  /// When the call was made, if it was.
  [[nodiscard]] std::optional<std::int64_t> made(const std::string& call) const {
    return recent_calls_.find(call);
  }
  /// What the call asks for is durable, though perhaps by another one. From now on it is made,
  /// also after a restart and if it has changed nothing.
  void count_as_made(const std::string& call);
  /// An idempotent Journal::transact(). If an earlier attempt has already committed `call`, returns
  /// the time of that attempt and does not run `prepare`.
  std::optional<std::int64_t> transact(const CallMade& call,
                                       Journal::IfBlocked if_blocked,
                                       const std::function<Journal::Transaction()>& prepare);
  /// Throws NotDurableYet if the transaction of an earlier attempt is still being committed.
  void check_not_pending(const std::string& call) const;
  /// Decides on what a client asks for by `call`, which was not made yet, of `job` if it is about
  /// one that is here. The call is durable with the change that it makes, and not before.
  template <class Event>
  void make(const std::string& call, const Event& event, const std::string& job = {}) {
    asked_by_ = {call, scheduler_->wall_ms(std::chrono::steady_clock::now())};
    asked_about_ = job;
    recent_calls_.add(asked_by_);
    scheduler_.decide(event);
    note_unsaved(std::exchange(asked_by_, {}));
    scheduler_.tell_of_change();
  }
  /// As make(), for what await_durable() then waits for.
  template <class Event>
  void ask(const std::string& call, const Event& event) {
    asking_ = true;
    make(call, event);
    asking_ = false;
  }
  /// Waits for some time until all that clients asked for so far about the job, or, if that is
  /// empty, about nodes and their use, is durable; throws NotDurableYet, or Error(kUnavailable) if
  /// the coordinator has stopped without it.
  void await_durable(std::unique_lock<std::mutex>& lock, const std::string& job);
  /// Whether await_durable() would return at once.
  [[nodiscard]] bool is_durable(const std::string& job) const;

  /// Hands the record to the journal, with the call that it is the change of.
  void save(Save action);
  /// The job has ended.
  void forget(const std::string& job) {
    asked_.erase(job);
    put_off_.erase(job);
  }
  /// The journal has made its last commit.
  void close();

 private:
  [[nodiscard]] std::uint64_t ticket_of(const std::string& job) const;
  /// Adds the idempotency key to a transaction that is about to be committed.
  [[nodiscard]] Journal::Transaction with_key(Journal::Transaction transaction,
                                              const CallMade& call);
  /// No record has taken the call along; empty: one has.
  void note_unsaved(const CallMade& call);

  SharedScheduler& scheduler_;
  Journal& journal_;
  std::map<std::string, std::uint64_t> asked_;  // tickets that clients wait for, by job
  bool asking_ = false;                         // ask() is under way
  CallMade asked_by_;                           // of make(), until its change has it
  std::string asked_about_;                     // the job, if any
  std::map<std::string, CallMade> put_off_;     // by job: its command waits for a change under way
  std::string pending_call_;                    // the key whose transaction is being committed
  RecentCalls recent_calls_;
  bool is_journal_closed_ = false;
};

}  // namespace gradmill::coordinator
