#include "coordinator/service/job_removal.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <memory>
#include <utility>

#include "base/error.h"
#include "base/event_log.h"
#include "coordinator/service/status_report.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

// What others want to be durable waits for so long while jobs are removed.
constexpr std::chrono::milliseconds kRemovalTurn{30};
constexpr std::size_t kRemovedAtOnce = 8;
// Clients wait for 30 s, and would call again. A turn may come a few seconds after this.
constexpr std::chrono::seconds kCollectionMax{20};

void add(Garbage found, wire::CollectGarbageResponse& to) {
  std::move(found.files.begin(), found.files.end(), std::back_inserter(to.files));
  to.bytes += static_cast<std::int64_t>(found.bytes);
}

}  // namespace

void JobRemoval::remove(const std::string& id, const std::string& call) {
  CallMade made_now{call};
  Chosen chosen{id};
  {
    const std::unique_lock lock = scheduler_.lock_running();
    if (calls_.made(call)) {
      return;
    }
    chosen.number = scheduler_.job_at(id).number;
    made_now.made_ms = scheduler_->wall_ms(Clock::now());
    if (!has_ended(scheduler_.job_at(id).state)) {
      throw invalid_input("job '" + id + "' is " +
                          std::string(name_of(scheduler_.job_at(id).state)) + "; cancel it first");
    }
    if (!scheduler_->is_forgettable(scheduler_.job_at(id))) {
      throw Error(ErrorCode::kUnavailable, "a node has not yet released job '" + id + "'");
    }
  }
  calls_.run_in_journal(call, [&] {
    std::unique_lock lock = scheduler_.lock();
    if (!calls_.made(call)) {
      lock.unlock();
      remove_stored(forgettable({&chosen, 1}), made_now);
      lock.lock();
      calls_.count_as_made(call);  // Somebody else may have been quicker.
    }
  });
  try {
    // Somebody may wait for the room that its data takes.
    const Clock::time_point end = Clock::now() + kCollectionMax;
    for (bool has_more = calls_.journal().has_trouble(); has_more && Clock::now() < end;) {
      calls_.journal().run([&] { has_more = store_.tidy(); });
    }
  } catch (const Error&) {
    return;  // It is gone, and client gc finds what is left.
  }
}

std::vector<std::string> JobRemoval::forgettable(std::span<const Chosen> jobs) {
  std::vector<std::string> found;
  const std::unique_lock lock = scheduler_.lock();
  for (const auto& [id, number] : jobs) {
    const Job* const job = scheduler_->find(id);
    if (job != nullptr && job->number == number && scheduler_->is_forgettable(*job)) {
      found.push_back(id);
    }
  }
  return found;
}

void JobRemoval::remove_stored(std::span<const std::string> removed, const CallMade& call) {
  if (removed.empty()) {
    return;
  }
  std::vector<Record> records;
  records.reserve(removed.size() + 1);
  for (const std::string& id : removed) {
    records.emplace_back(JobRemoved{id});
  }
  if (!call.call.empty()) {
    records.emplace_back(call);
  }
  store_.commit(records);
  const std::unique_lock lock = scheduler_.lock();
  calls_.add(call);
  if (!scheduler_.is_stopping()) {
    for (const std::string& id : removed) {
      scheduler_.decide([&](TimePoint now) { return scheduler_->remove(id, now); });
      job_recorders_.forget(id);
    }
    scheduler_.tell_of_change();
  }
}

wire::CollectGarbageResponse JobRemoval::collect_garbage(bool dry_run,
                                                         const std::optional<Retention>& rule,
                                                         const std::string& call) {
  std::vector<std::string> old;
  std::vector<Chosen> chosen;
  CallMade made_now{call};
  {
    const std::unique_lock lock = scheduler_.lock_running();
    old = expired_jobs(*scheduler_, rule.value_or(retention_), Clock::now());
    made_now.made_ms = scheduler_->wall_ms(Clock::now());
    if (!calls_.made(call)) {
      for (const std::string& id : old) {
        chosen.push_back({id, scheduler_.job_at(id).number});
      }
    }
  }
  store_.identify_garbage();
  wire::CollectGarbageResponse garbage;
  garbage.dry_run = dry_run;
  garbage.folder_bytes = static_cast<std::int64_t>(store_.bytes());
  if (dry_run) {
    add(store_.list_garbage(old), garbage);
    garbage.jobs = std::move(old);
    return garbage;
  }
  try {
    collect(chosen, made_now, garbage);
    garbage.unfinished = garbage.unfinished || chosen.size() < old.size();
  } catch (const Error& error) {
    if (garbage.jobs.empty() && garbage.files.empty()) {
      throw;
    }
    // What is gone is gone: that is the answer, and the next call goes on.
    garbage.unfinished = true;
    log_event({.level = LogLevel::kWarning,
               .event = "garbage_left",
               .message = "garbage collection was incomplete: " + error.log_message()});
  }
  // The size of the folder may be some seconds old.
  garbage.folder_bytes = std::max(garbage.folder_bytes, garbage.bytes);
  return garbage;
}

void JobRemoval::collect(std::span<const Chosen> old,
                         CallMade call,
                         wire::CollectGarbageResponse& garbage) {
  const std::shared_ptr<void> untidy = calls_.journal().leave_untidy();
  const Clock::time_point end = Clock::now() + kCollectionMax;
  const auto remove_files = [&] {
    const std::size_t before = garbage.files.size();
    calls_.journal().run([&] { add(store_.collect(), garbage); });
    return garbage.files.size() > before;
  };
  remove_files();  // What needs no room of its own makes some.
  while (!old.empty() && Clock::now() < end) {
    calls_.journal().run([&] {
      const Clock::time_point turn_end = Clock::now() + kRemovalTurn;
      while (!old.empty() && Clock::now() < turn_end) {
        const std::size_t count = std::min(old.size(), kRemovedAtOnce);
        std::vector<std::string> removed = forgettable(old.first(count));
        Garbage files = store_.files_of(removed);
        remove_stored(removed, removed.empty() ? CallMade{} : std::exchange(call, {}));
        add(std::move(files), garbage);
        std::move(removed.begin(), removed.end(), std::back_inserter(garbage.jobs));
        old = old.subspan(count);
      }
    });
  }
  if (!garbage.jobs.empty() && Clock::now() < end) {
    store_.identify_garbage();  // The data of these jobs.
  }
  bool has_more = true;
  while (has_more && Clock::now() < end) {
    has_more = remove_files();
  }
  garbage.unfinished = has_more;
}

}  // namespace gradmill::coordinator
