// Group commit: the one thread that writes records to the store.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <exception>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <thread>
#include <vector>

#include "base/error.h"
#include "coordinator/ports/job_store.h"
#include "coordinator/scheduler/record.h"
#include "protocol/not_durable.h"

namespace gradmill::coordinator {

/// Returns how long after the previous commit a record may wait for others to join its batch.
[[nodiscard]] std::chrono::milliseconds commit_delay(const Record& record);

/// Commits queued records in order, many per transaction. Thread-safe.
///
/// A failed commit may have taken effect, so it is never abandoned or changed: the journal retries
/// it until it succeeds, and later records wait. This keeps memory and the database consistent.
///
/// Only OutOfDiskSpace rules out an effect. Such a batch returns to the queue, where it does not
/// block transact(), and is retried together with the later records.
class Journal {
 public:
  /// Records that are committed atomically, and the matching change to the in-memory state.
  struct Transaction {
    std::vector<Record> records;
    std::function<void()> on_commit;  ///< Runs once, on the commit thread. Must not throw.
  };

  /// Callbacks, which run on the commit thread without the journal's lock.
  struct Hooks {
    /// May append records to a batch, once, before the first attempt to commit it.
    std::function<void(std::vector<Record>& batch)> complete;
    /// Reports that the last result of `complete`, or of a transaction's `prepare`, was discarded.
    std::function<void()> discarded;
    /// Reports that the batch is durable, and with it every ticket up to `ticket`.
    std::function<void(std::uint64_t ticket)> saved;
    /// Reports the records of every successful commit.
    std::function<void(std::span<const Record> records)> committed;
    /// Reports that commits have started to fail.
    std::function<void()> failed;
  };

  /// What transact() does while a batch with an unknown outcome waits for its retry.
  enum class IfBlocked {
    kRefuse,
    kOvertake,  ///< For deletions that commute with any batch and may free the space it needs.
  };

  /// `store` must outlive the journal.
  Journal(JobStore& store, Hooks hooks);
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;
  ~Journal();

  /// Starts the commit thread.
  void start();
  /// Makes one last attempt to commit everything, and joins the thread.
  void stop();

  /// Queues a record and, in the same batch, the idempotency key `call` if there is one. Tickets
  /// increase; 0 means that nothing waits for the record. Never waits for the store.
  void add(std::uint64_t ticket, Record record, CallMade call = {});
  /// Runs `prepare` on the commit thread, between two batches, and commits its result.
  ///
  /// Throws NotDurableYet if the commit failed and is being retried. After any other exception,
  /// nothing has changed: `prepare` threw it, or the store is busy, full or failing.
  void transact(IfBlocked if_blocked, const std::function<Transaction()>& prepare);
  /// Commits the queued records now. Returns false if that fails or takes several seconds.
  [[nodiscard]] bool flush();
  /// Returns the error of the commit that is being retried, if there is one.
  [[nodiscard]] std::optional<Error> failure() const;
  /// Returns the exception for a client whose change is waiting to be committed.
  [[nodiscard]] NotDurableYet not_durable_yet() const;

 private:
  using Clock = std::chrono::steady_clock;
  using Lock = std::unique_lock<std::mutex>;

  /// A call of transact(). It lives on the caller's stack.
  struct Request {
    IfBlocked if_blocked;
    const std::function<Transaction()>* prepare;
    std::exception_ptr error{};
    bool is_done = false;
  };

  // The commit thread's methods. Those that take the lock release it while they work.

  void run();
  [[nodiscard]] Clock::time_point next_commit_time() const;
  void commit_queue(Lock& lock);
  void serve_request(Lock& lock);
  void execute(const Request& request);
  /// Commits and clears `transaction`, if there is one. Returns false if the commit failed.
  /// If the first attempt throws OutOfDiskSpace, so does this method.
  bool try_commit(std::optional<Transaction>& transaction, bool is_first = false);
  void set_failure(const Error& error);
  void clear_failure();

  JobStore& store_;
  const Hooks hooks_;

  // Commits that have not succeeded yet, in the order of their retries. Commit thread only.
  std::optional<Transaction> requested_;
  std::optional<Transaction> batch_;
  bool is_queue_refused_ = false;  // The queue waits for disk space.

  mutable std::mutex mutex_;  // Guards the members below.
  std::condition_variable work_arrived_;
  std::condition_variable work_done_;
  std::vector<Record> queue_;
  Clock::duration queue_delay_{};  // The shortest commit delay of the queued records.
  std::uint64_t last_ticket_ = 0;
  std::uint64_t added_ = 0;    // Calls of add().
  std::uint64_t durable_ = 0;  // Those whose records are committed.
  std::deque<Request*> requests_;
  Clock::time_point last_attempt_{};
  std::optional<Error> failure_;
  bool stopping_ = false;

  std::thread thread_;
};

}  // namespace gradmill::coordinator
