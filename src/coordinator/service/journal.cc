#include "coordinator/service/journal.h"

#include <algorithm>
#include <exception>
#include <iterator>
#include <system_error>
#include <utility>
#include <variant>

#include "base/error.h"
#include "base/event_log.h"

namespace gradmill::coordinator {
namespace {

// Together with the time that a commit takes this stays below what a crash may cost.
constexpr std::chrono::milliseconds kBetweenRounds{40};
constexpr std::chrono::milliseconds kBetweenEvents{1000};
constexpr std::chrono::milliseconds kRetry{500};
// Jobs whose large files are written at a time: as many as run at one priority.
constexpr std::size_t kWritersAheadMax = 16;
// Each fit is a file that is synced. The jobs share so many in a commit; each gets at least one.
constexpr std::size_t kFitsInCommit = 16;
// Whoever asks for a change waits no longer for an answer than some seconds.
constexpr std::chrono::milliseconds kPatience{3000};

bool is_fit(const Record& record) { return std::holds_alternative<FitFinished>(record); }

}  // namespace

Journal::Journal(JobStore& store, Hooks hooks) : store_(store), hooks_(std::move(hooks)) {}

Journal::~Journal() { stop(); }

void Journal::start() {
  writer_ = std::thread([this] { write(); });
  ahead_ = std::thread([this] { write_ahead(); });
}

void Journal::add(std::uint64_t ticket, Record record, CallMade call) {
  const std::lock_guard lock(mutex_);
  const bool is_large = store_.has_large_files(record);
  Entry entry{++places_, ticket, std::move(record), std::move(call)};
  if (!is_large && lines_.empty()) {
    push(std::move(entry));
    return;
  }
  const std::string job = job_of(entry.record);
  if (is_large || lines_.contains(job)) {
    lines_[job].entries.push_back(std::move(entry));
    held_.notify_one();
  } else {
    push(std::move(entry));
  }
}

void Journal::push(Entry entry) {
  const bool is_round = std::holds_alternative<RoundFinished>(entry.record) || is_fit(entry.record);
  has_rounds_ = has_rounds_ || is_round;
  const bool can_wait = std::holds_alternative<JobLogged>(entry.record) ||
                        std::holds_alternative<JobStarted>(entry.record);
  urgent_ = urgent_ || (!is_round && !can_wait);
  entries_.push_back(std::move(entry));
  filled_.notify_one();
}

std::vector<std::uint64_t> Journal::withdraw(const std::string& job) {
  const std::lock_guard lock(mutex_);
  std::vector<std::uint64_t> tickets;
  Entries& entries = lines_[job].entries;
  std::uint64_t of_earlier_jobs = 0;  // The last place of one that had the same name.
  for (const Entry& entry : entries) {
    of_earlier_jobs =
        std::holds_alternative<JobRemoved>(entry.record) ? entry.place : of_earlier_jobs;
  }
  std::erase_if(entries, [&](const Entry& entry) {
    const bool goes = entry.ticket > 0 && entry.place > of_earlier_jobs;
    if (goes) {
      tickets.push_back(entry.ticket);
    }
    return goes;
  });
  untidy_ = true;
  filled_.notify_one();
  return tickets;
}

void Journal::run(const std::function<void()>& work) {
  // The caller alone holds it in the end: of exceptions that threads share, ThreadSanitizer does
  // not see who was the last one.
  std::exception_ptr failure;
  auto task = std::make_shared<std::packaged_task<void()>>([&] {
    try {
      work();
    } catch (...) {
      failure = std::current_exception();
    }
  });
  std::future<void> done = task->get_future();
  {
    const std::lock_guard lock(mutex_);
    if (stopping_) {
      throw Error(ErrorCode::kUnavailable, "the coordinator is stopping");
    }
    work_.push_back(task);
    filled_.notify_one();
  }
  if (done.wait_for(kPatience) == std::future_status::timeout && withdraw(task)) {
    throw Error(ErrorCode::kUnavailable,
                "the state directory is busy; this request changed nothing");
  }
  done.get();
  if (failure) {
    std::rethrow_exception(std::exchange(failure, nullptr));
  }
}

bool Journal::withdraw(const std::shared_ptr<std::packaged_task<void()>>& work) {
  const std::lock_guard lock(mutex_);
  return std::erase(work_, work) > 0;
}

void Journal::flush(const std::string& job) {
  std::unique_lock lock(mutex_);
  if (stopping_) {
    throw Error(ErrorCode::kUnavailable, "the coordinator is stopping");
  }
  const auto is_waiting = [&] {
    return std::ranges::any_of(entries_,
                               [&](const Entry& one) { return job_of(one.record) == job; });
  };
  std::uint64_t last = commits_begun_;
  if (is_waiting()) {
    ++last;
    urgent_ = true;
    filled_.notify_one();
  }
  // A commit that fails moves the job's later records to its own line, so that no other may come.
  const auto is_done = [&] {
    return commits_ended_ >= last || (commits_ended_ == commits_begun_ && !is_waiting());
  };
  if (!written_.wait_for(lock, kPatience, is_done)) {
    throw Error(ErrorCode::kUnavailable, "the state directory is busy");
  }
}

std::shared_ptr<void> Journal::leave_untidy() {
  const std::lock_guard lock(mutex_);
  ++left_untidy_;
  return {this, [](Journal* journal) {
            const std::lock_guard again(journal->mutex_);
            --journal->left_untidy_;
            journal->filled_.notify_one();
          }};
}

void Journal::tidy_soon() {
  const std::lock_guard lock(mutex_);
  untidy_ = true;
  filled_.notify_one();
}

std::string Journal::trouble() {
  const std::lock_guard lock(mutex_);
  return trouble_;
}

std::string Journal::trouble_of(const std::string& job) {
  const std::lock_guard lock(mutex_);
  const auto found = troubles_.find(job);
  return found == troubles_.end() ? trouble_ : found->second;
}

bool Journal::has_trouble() {
  const std::lock_guard lock(mutex_);
  return !troubles_.empty();
}

void Journal::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ahead_ = true;
    held_.notify_one();
  }
  if (ahead_.joinable()) {
    ahead_.join();
  }
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    filled_.notify_one();
  }
  if (writer_.joinable()) {
    writer_.join();
  }
}

Journal::Clock::time_point Journal::due() const {
  if (entries_.empty()) {
    return Clock::time_point::max();
  }
  const auto pause = has_rounds_ ? kBetweenRounds : kBetweenEvents;
  return urgent_ ? Clock::time_point{} : committed_ + pause;
}

void Journal::write() {
  std::unique_lock lock(mutex_);
  for (;;) {
    if (!work_.empty() && due() <= Clock::now()) {
      commit(lock);  // Work comes after what was added before it.
    }
    if (!work_.empty()) {
      const auto work = std::move(work_.front());
      work_.pop_front();
      lock.unlock();
      (*work)();
      lock.lock();
      untidy_ = true;
    }
    // A stop that comes during a commit needs another one, for what was added meanwhile.
    const bool is_last = stopping_;
    if (is_last || due() <= Clock::now()) {
      commit(lock);
    }
    if (is_last && work_.empty()) {
      return;
    }
    if (stopping_) {
      continue;
    }
    if (is_to_tidy() && work_.empty()) {
      tidy(lock);
      continue;
    }
    const auto is_news = [this] { return stopping_ || !work_.empty() || is_to_tidy(); };
    if (entries_.empty()) {
      filled_.wait(lock, [&] { return is_news() || !entries_.empty(); });
    } else {
      filled_.wait_until(lock, due(), [&] { return is_news() || due() <= Clock::now(); });
    }
  }
}

void Journal::commit(std::unique_lock<std::mutex>& lock) {
  if (entries_.empty()) {
    return;
  }
  Entries entries = std::exchange(entries_, {});
  put_off_fits(entries);
  urgent_ = false;
  has_rounds_ = false;
  committed_ = Clock::now();
  ++commits_begun_;
  lock.unlock();
  std::optional<Failure> failure = commit(entries);
  std::map<std::string, Entries> parts;
  if (failure) {
    for (Entry& entry : entries) {
      parts[job_of(entry.record)].push_back(std::move(entry));
    }
  }
  const bool is_one = parts.size() == 1;
  for (auto part = parts.begin(); !is_one && part != parts.end();) {
    // What finds no room keeps no other job from its own.
    const std::optional<Failure> why = commit(part->second);
    failure = why ? why : failure;
    part = why ? std::next(part) : parts.erase(part);
  }
  Entries nothing;
  const std::optional<Failure> trouble = parts.empty() ? std::nullopt : commit(nothing);
  lock.lock();
  trouble_ = trouble ? trouble->why : "";
  for (auto& [job, part] : parts) {
    hold(job, std::move(part), *failure);
  }
  ++commits_ended_;
  written_.notify_all();
}

std::optional<Journal::Failure> Journal::commit(Entries& entries) {
  std::vector<std::uint64_t> tickets;
  for (const Entry& entry : entries) {
    if (entry.ticket > 0) {
      tickets.push_back(entry.ticket);
    }
  }
  std::optional<Failure> failure = with_records(entries, [&](std::vector<Record>& records) {
    if (hooks_.complete) {
      hooks_.complete(records);
    }
    for (const Entry& entry : entries) {
      if (!entry.call.call.empty()) {
        records.emplace_back(entry.call);
      }
    }
    store_.commit(records);
  });
  if (!failure && !entries.empty()) {
    note_durable(entries);
    hooks_.saved(tickets);
  }
  return failure;
}

template <class Work>
std::optional<Journal::Failure> Journal::with_records(Entries& entries, const Work& work) {
  std::vector<Record> records;
  records.reserve(entries.size());
  for (Entry& entry : entries) {
    records.push_back(std::move(entry.record));
  }
  std::optional<Failure> failure;
  try {
    work(records);
  } catch (const Error& error) {
    failure = {error.what(), error.log_message()};
  } catch (const std::exception& error) {
    failure = {"the state directory: " + message_for_peers(), error.what()};
  }
  for (std::size_t n = 0; n < entries.size(); ++n) {
    entries[n].record = std::move(records[n]);
  }
  return failure;
}

void Journal::write_ahead() {
  std::unique_lock lock(mutex_);
  while (!stopping_ahead_) {
    std::erase_if(writers_ahead_,
                  [&](const auto& one) { return !being_written_.contains(one.first); });
    if (const Clock::time_point due = ahead_due(); due == Clock::time_point::max()) {
      held_.wait(lock);
    } else if (due > Clock::now()) {
      held_.wait_until(lock, due);
    } else {
      begun_ahead_ = Clock::now();
      for (const std::string& job : waiting_lines(begun_ahead_)) {
        start_writer(job, lock);
      }
    }
  }
  held_.wait(lock, [&] { return being_written_.empty(); });
  writers_ahead_.clear();
  for (const std::string& job : waiting_lines(Clock::time_point::max())) {
    write_ahead(job, lock);
  }
}

Journal::Clock::time_point Journal::ahead_due() const {
  Clock::time_point due = Clock::time_point::max();
  for (const auto& [job, line] : lines_) {
    if (being_written_.size() < kWritersAheadMax && !being_written_.contains(job)) {
      due = std::min(due, line.not_before);
    }
  }
  return std::max(due, begun_ahead_ + kBetweenRounds);
}

std::vector<std::string> Journal::waiting_lines(Clock::time_point due) const {
  std::multimap<std::uint64_t, std::string> by_place;
  for (const auto& [job, line] : lines_) {
    if (line.not_before <= due && !being_written_.contains(job)) {
      by_place.emplace(line.entries.empty() ? 0 : line.entries.front().place, job);
    }
  }
  std::vector<std::string> jobs;
  for (auto& [place, job] : by_place) {
    jobs.push_back(std::move(job));
  }
  return jobs;
}

void Journal::start_writer(const std::string& job, std::unique_lock<std::mutex>& lock) {
  if (being_written_.size() >= kWritersAheadMax) {
    return;
  }
  try {
    writers_ahead_[job] = std::jthread([this, job] {
      std::unique_lock own(mutex_);
      write_ahead(job, own);
      being_written_.erase(job);
      held_.notify_one();
    });
    being_written_.insert(job);
  } catch (const std::system_error&) {  // There are no more threads.
    write_ahead(job, lock);
  }
}

void Journal::write_ahead(const std::string& job, std::unique_lock<std::mutex>& lock) {
  const bool has_failed = troubles_.contains(job);
  if (has_failed && hooks_.waits) {
    lock.unlock();
    hooks_.waits(job);
    lock.lock();
  }
  Entries entries = std::exchange(lines_[job].entries, {});
  put_off_fits(entries);  // These stay in the line until their turn to be written ahead.
  lock.unlock();
  const std::optional<Failure> failure =
      with_records(entries, [&](std::vector<Record>& records) { store_.write_ahead(records); });
  lock.lock();
  if (failure) {
    hold(job, std::move(entries), *failure);
  } else {
    release(job, std::move(entries));
  }
}

void Journal::release(const std::string& job, Entries entries) {
  Entries& others = lines_[job].entries;
  if (!others.empty() && !entries.empty() && others.front().place < entries.front().place) {
    merge(others, std::move(entries));  // They could not be committed meanwhile.
    return;
  }
  const bool has_files = std::any_of(others.begin(), others.end(), [&](const Entry& entry) {
    return is_fit(entry.record) || store_.has_large_files(entry.record);
  });
  if (!has_files) {
    merge(entries, std::move(others));
    lines_.erase(job);
  }
  for (Entry& entry : entries) {
    push(std::move(entry));
  }
  urgent_ = true;
}

void Journal::put_off_fits(Entries& entries) {
  if (stopping_ahead_) {
    return;  // Nobody would give the records back.
  }
  std::set<std::string> jobs;
  for (const Entry& entry : entries) {
    if (const auto* const finished = std::get_if<FitFinished>(&entry.record)) {
      jobs.insert(finished->job);
    }
  }
  const std::size_t part = fits_of_each(jobs);
  for (const std::string& job : jobs) {
    const std::uint64_t last = last_of_commit(job, entries, part);
    const auto rest = std::stable_partition(entries.begin(), entries.end(), [&](const Entry& one) {
      return one.place <= last || job_of(one.record) != job;
    });
    if (rest != entries.end()) {
      merge(lines_[job].entries,
            Entries(std::make_move_iterator(rest), std::make_move_iterator(entries.end())));
      entries.erase(rest, entries.end());
      held_.notify_one();
    }
  }
}

std::size_t Journal::fits_of_each(std::set<std::string> jobs) const {
  for (const auto& [job, line] : lines_) {
    if (std::ranges::any_of(line.entries, is_fit, &Entry::record)) {
      jobs.insert(job);
    }
  }
  return kFitsInCommit / std::clamp<std::size_t>(jobs.size(), 1, kFitsInCommit);
}

std::uint64_t Journal::last_of_commit(const std::string& job,
                                      const Entries& entries,
                                      std::size_t part) const {
  std::uint64_t last = 0;
  std::set<std::uint32_t> fits;  // One that is needless within the same commit gets no file.
  for (const Entry& entry : entries) {
    if (job_of(entry.record) != job) {
      continue;
    }
    if (const auto* const finished = std::get_if<FitFinished>(&entry.record)) {
      fits.insert(finished->fit.task.shard);
    } else if (const auto* const round = std::get_if<RoundFinished>(&entry.record)) {
      fits.erase(fits.begin(), fits.lower_bound(round->checkpoint.round));
    } else if (const auto* const moved = std::get_if<StateChanged>(&entry.record);
               moved != nullptr && has_ended(moved->state)) {
      fits.clear();
    }
    // What found no room is tried, or withdrawn, as a whole.
    if (fits.size() <= part || troubles_.contains(job)) {
      last = entry.place;
    }
  }
  return last;
}

void Journal::hold(const std::string& job, Entries entries, const Failure& failure) {
  if (std::exchange(troubles_[job], failure.why) != failure.why) {
    const std::string who =
        job.empty() ? "node membership changes are blocked" : "job " + job + " is blocked";
    log_event({.level = LogLevel::kError,
               .event = "store_failed",
               .message = failure.log_message + "; " + who});
  }
  // There are no entries if all were withdrawn before the try that has failed.
  const auto behind =
      std::stable_partition(entries_.begin(), entries_.end(), [&](const Entry& entry) {
        return entries.empty() || entry.place < entries.front().place ||
               job_of(entry.record) != job;
      });
  merge(entries, Entries(std::make_move_iterator(behind), std::make_move_iterator(entries_.end())));
  entries_.erase(behind, entries_.end());
  Line& line = lines_[job];
  merge(line.entries, std::move(entries));
  line.not_before = Clock::now() + kRetry;
  held_.notify_one();
}

void Journal::merge(Entries& entries, Entries others) {
  entries.insert(entries.end(),
                 std::make_move_iterator(others.begin()),
                 std::make_move_iterator(others.end()));
  const auto is_before = [](const Entry& a, const Entry& b) { return a.place < b.place; };
  if (!std::is_sorted(entries.begin(), entries.end(), is_before)) {
    std::sort(entries.begin(), entries.end(), is_before);
  }
}

void Journal::note_durable(const Entries& entries) {
  const std::lock_guard lock(mutex_);
  untidy_ = true;
  trouble_.clear();
  if (troubles_.empty()) {
    return;
  }
  for (const Entry& entry : entries) {
    troubles_.erase(job_of(entry.record));
  }
  if (troubles_.empty()) {
    log_event({.event = "store_recovered", .message = "the state directory is writable again"});
  }
}

void Journal::tidy(std::unique_lock<std::mutex>& lock) {
  untidy_ = false;
  lock.unlock();
  bool has_more = false;
  try {
    has_more = store_.tidy();
  } catch (const std::exception& error) {  // It can wait, and the next commit tells people.
    log_event(
        {.level = LogLevel::kWarning, .event = "store_untidy", .message = message_for_peers()});
  }
  lock.lock();
  untidy_ = untidy_ || has_more;
}

}  // namespace gradmill::coordinator
