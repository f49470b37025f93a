// Makes records durable, in groups, and those of each job in order.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "coordinator/core/record.h"
#include "coordinator/ports/job_store.h"

namespace gradmill::coordinator {

/// Writes what it is given to the store on a thread of its own, which tidies the store up when
/// there is nothing to write. Rounds of short jobs go together: a commit that holds nothing else
/// waits until some time after the one before.
///
/// A record with large files, or one that could not be written, leaves this queue for one of its
/// job alone, and so does what comes behind it. A thread for that job, one of 16 at most, writes
/// the large files ahead, and then gives the records back. So no job waits for the files of
/// another, nor for its lack of room. Fits beyond a job's part of one commit go the same way, since
/// each is a file. Thread-safe.
class Journal {
 public:
  /// What the owner does, without a lock of the journal's held.
  struct Hooks {
    /// These records are durable, and what complete() added to them.
    std::function<void(const std::vector<std::uint64_t>& tickets)> saved;
    /// May add to the end of what is about to be committed; what could not be comes again without
    /// that. In the same thread as saved() and all work.
    std::function<void(std::vector<Record>& records)> complete = {};
    /// Records of the job could not be written and are about to be tried again: the time for
    /// withdraw().
    std::function<void(const std::string& job)> waits = {};
  };

  Journal(JobStore& store, Hooks hooks);
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;
  ~Journal();

  void start();
  /// Tickets rise; a record without one (0) is not waited for. That `call` is made becomes durable
  /// together with the record; empty: no client has asked for it.
  void add(std::uint64_t ticket, Record record, CallMade call = {});
  /// Forgets the records of the job that wait for room, and returns their tickets. If the job
  /// itself is among them, the store never learns of it; what was written for it is tidied up.
  /// Within Hooks::waits.
  [[nodiscard]] std::vector<std::uint64_t> withdraw(const std::string& job);
  /// Runs `work`, which is to take no longer than a commit, between two commits, and returns when
  /// it is done. Rethrows what it throws. Throws Error(kUnavailable), and then never runs it, after
  /// stop() and if its turn does not come within seconds.
  void run(const std::function<void()>& work);
  /// Returns once all that was added of the job is written, or could not be, but for what waits
  /// in its own queue. It gives the writer nothing else to do, so that any number may ask. Throws
  /// as run().
  void flush(const std::string& job);
  /// Until the answer is gone, the store is not tidied up: who removes what nobody needs, and tells
  /// people how much that is, is to find it.
  [[nodiscard]] std::shared_ptr<void> leave_untidy();
  /// Has the store tidied up though nothing was committed.
  void tidy_soon();
  /// Why nothing becomes durable, for people; empty while something does.
  [[nodiscard]] std::string trouble();
  /// Why the records of this job wait; empty while all is well.
  [[nodiscard]] std::string trouble_of(const std::string& job);
  /// Whether there is such a job.
  [[nodiscard]] bool has_trouble();
  /// Tries once more to write all that is left, and ends.
  void stop();

 private:
  using Clock = std::chrono::steady_clock;

  struct Entry {
    std::uint64_t place = 0;  // In the order of add().
    std::uint64_t ticket = 0;
    Record record;
    CallMade call;
  };
  using Entries = std::vector<Entry>;
  /// What the records of one job wait in.
  struct Line {
    Entries entries;
    Clock::time_point not_before{};
  };
  /// Why something failed, for people and for the log.
  struct Failure {
    std::string why;
    std::string log_message;
  };

  // The writer's.

  void write();
  /// When the next commit is due, if there is anything to write.
  [[nodiscard]] Clock::time_point due() const;
  void commit(std::unique_lock<std::mutex>& lock);
  [[nodiscard]] bool is_to_tidy() const { return untidy_ && left_untidy_ == 0; }
  void tidy(std::unique_lock<std::mutex>& lock);

  // Of the threads that write ahead, and of the one that starts them.

  void write_ahead();
  [[nodiscard]] Clock::time_point ahead_due() const;
  /// Those that no thread writes and that are due by then, the one that has waited longest first.
  [[nodiscard]] std::vector<std::string> waiting_lines(Clock::time_point due) const;
  void start_writer(const std::string& job, std::unique_lock<std::mutex>& lock);
  void write_ahead(const std::string& job, std::unique_lock<std::mutex>& lock);

  // Without the lock.

  [[nodiscard]] std::optional<Failure> commit(Entries& entries);
  /// Does `work` with the records of the entries.
  template <class Work>
  [[nodiscard]] static std::optional<Failure> with_records(Entries& entries, const Work& work);
  void note_durable(const Entries& entries);
  /// Whether the work, which had not begun, is never going to.
  bool withdraw(const std::shared_ptr<std::packaged_task<void()>>& work);

  // With the lock.

  void push(Entry entry);
  /// Leaves of each job as many fits as are its part of one commit. The others, and what comes
  /// behind them, wait in its line.
  void put_off_fits(Entries& entries);
  /// How many fits of one job go into a commit, if these jobs have some, and those in the lines.
  [[nodiscard]] std::size_t fits_of_each(std::set<std::string> jobs) const;
  /// The place of the last record of the job up to which no more than `part` fits get a file.
  [[nodiscard]] std::uint64_t last_of_commit(const std::string& job,
                                             const Entries& entries,
                                             std::size_t part) const;
  /// The records, which could not be written, wait in a line of their job, and so does what comes
  /// behind them.
  void hold(const std::string& job, Entries entries, const Failure& failure);
  /// The large files of the records are written.
  void release(const std::string& job, Entries entries);
  static void merge(Entries& entries, Entries others);

  JobStore& store_;
  const Hooks hooks_;

  std::mutex mutex_;
  std::condition_variable filled_;  // for the writer
  std::uint64_t places_ = 0;        // guarded by mutex_, as all below
  Entries entries_;                 // for the next commit
  bool urgent_ = false;             // they hold more than rounds and events
  bool has_rounds_ = false;
  std::deque<std::shared_ptr<std::packaged_task<void()>>> work_;
  Clock::time_point committed_{};
  std::uint64_t commits_begun_ = 0;
  std::uint64_t commits_ended_ = 0;
  std::condition_variable written_;  // for those who flush
  bool untidy_ = true;               // the store may have something to remove
  int left_untidy_ = 0;
  bool stopping_ = false;

  std::condition_variable held_;         // for the thread that starts those that write ahead
  std::map<std::string, Line> lines_;    // by job
  std::set<std::string> being_written_;  // those of which a thread has records
  std::map<std::string, std::jthread> writers_ahead_;  // of those, and some that have ended
  Clock::time_point begun_ahead_{};
  bool stopping_ahead_ = false;

  std::string trouble_;                          // even of a commit without records
  std::map<std::string, std::string> troubles_;  // by job

  std::thread writer_;
  std::thread ahead_;
};

}  // namespace gradmill::coordinator
