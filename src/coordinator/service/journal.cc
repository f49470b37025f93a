#include "coordinator/service/journal.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "base/disk_space.h"
#include "base/event_log.h"
#include "base/waiting.h"

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::milliseconds kCommitRetryDelay{250};
constexpr std::chrono::seconds kCommitQueueTimeout{3};

}  // namespace

std::chrono::milliseconds commit_delay(const Record& record) {
  constexpr std::chrono::milliseconds kForProgress{40};
  constexpr std::chrono::milliseconds kForEvents{1000};
  if (const auto* const progress = std::get_if<JobCommitted>(&record);
      progress != nullptr && progress->commit.summary.round < progress->commit.summary.rounds) {
    return kForProgress;  // More rounds follow, so the job's end is not waiting for this commit.
  }
  if (std::holds_alternative<JobLogged>(record)) {
    return kForEvents;
  }
  return {};
}

Journal::Journal(JobStore& store, Hooks hooks) : store_(store), hooks_(std::move(hooks)) {}

Journal::~Journal() { stop(); }

void Journal::start() {
  thread_ = std::thread([this] { run(); });
}

void Journal::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    work_arrived_.notify_one();
    work_done_.notify_all();
  }
  if (thread_.joinable()) {
    thread_.join();
  }
}

void Journal::add(std::uint64_t ticket, Record record, CallMade call) {
  const std::lock_guard lock(mutex_);
  if (const auto delay = commit_delay(record); queue_.empty() || delay < queue_delay_) {
    queue_delay_ = delay;
    work_arrived_.notify_one();
  }
  queue_.push_back(std::move(record));
  if (!call.call.empty()) {
    queue_.emplace_back(std::move(call));
  }
  last_ticket_ = std::max(last_ticket_, ticket);
  ++added_;
}

void Journal::transact(IfBlocked if_blocked, const std::function<Transaction()>& prepare) {
  Request request{if_blocked, &prepare};
  Lock lock(mutex_);
  requests_.push_back(&request);
  work_arrived_.notify_one();
  work_done_.wait_for(lock, kCommitQueueTimeout, [&] { return request.is_done || stopping_; });
  if (std::erase(requests_, &request) > 0) {
    throw Error(ErrorCode::kUnavailable,
                stopping_ ? "the coordinator is stopping"
                          : "the store is busy; this request changed nothing");
  }
  work_done_.wait(lock, [&] { return request.is_done; });
  if (request.error) {
    std::rethrow_exception(request.error);
  }
}

bool Journal::flush() {
  Lock lock(mutex_);
  const std::uint64_t target = added_;
  queue_delay_ = {};
  work_arrived_.notify_one();
  work_done_.wait_for(
      lock, kCommitQueueTimeout, [&] { return durable_ >= target || failure_ || stopping_; });
  return durable_ >= target;
}

std::optional<Error> Journal::failure() const {
  const std::lock_guard lock(mutex_);
  if (!failure_) {
    return std::nullopt;
  }
  // A plain copy would share its text through a reference count that ThreadSanitizer cannot see.
  return Error(failure_->code(), failure_->what(), failure_->log_message());
}

void Journal::run() {
  Lock lock(mutex_);
  while (!stopping_) {
    // Batches and requests alternate, so that neither starves.
    if (next_commit_time() <= Clock::now()) {
      commit_queue(lock);
    } else if (requests_.empty()) {
      wait_until(work_arrived_, lock, next_commit_time());
      continue;
    }
    if (!requests_.empty()) {
      serve_request(lock);
    }
  }
  commit_queue(lock);
}

Journal::Clock::time_point Journal::next_commit_time() const {
  if (failure_) {
    return last_attempt_ + kCommitRetryDelay;
  }
  return queue_.empty() ? Clock::time_point::max() : last_attempt_ + queue_delay_;
}

void Journal::commit_queue(Lock& lock) {
  lock.unlock();
  const bool has_caught_up = try_commit(requested_) && try_commit(batch_);
  lock.lock();
  if (!has_caught_up || queue_.empty()) {
    return;
  }
  last_attempt_ = Clock::now();
  const auto acknowledge = [this, ticket = last_ticket_, added = added_] {
    hooks_.saved(ticket);
    const std::lock_guard relock(mutex_);
    durable_ = added;
    work_done_.notify_all();
  };
  batch_ = Transaction{std::exchange(queue_, {}), acknowledge};
  lock.unlock();
  const std::ptrdiff_t queued = std::ssize(batch_->records);
  hooks_.complete(batch_->records);
  is_queue_refused_ = false;
  try {
    try_commit(batch_, /*is_first=*/true);
  } catch (const OutOfDiskSpace& error) {
    hooks_.discarded();
    is_queue_refused_ = true;
    set_failure(error);
    Transaction refused = *std::exchange(batch_, std::nullopt);
    const auto first = std::make_move_iterator(refused.records.begin());
    const std::lock_guard relock(mutex_);
    queue_.insert(queue_.begin(), first, first + queued);
  }
  lock.lock();
}

void Journal::serve_request(Lock& lock) {
  Request& request = *requests_.front();
  requests_.pop_front();
  lock.unlock();
  try {
    execute(request);
  } catch (...) {
    request.error = std::current_exception();
  }
  lock.lock();
  request.is_done = true;
  work_done_.notify_all();
}

void Journal::execute(const Request& request) {
  if (const std::optional<Error> error = failure();
      error && (requested_ || (batch_ && request.if_blocked == IfBlocked::kRefuse))) {
    throw Error(*error);
  }
  Transaction transaction = (*request.prepare)();
  if (transaction.records.empty()) {
    return;
  }
  requested_ = std::move(transaction);
  try {
    if (!try_commit(requested_, /*is_first=*/true)) {
      throw not_durable_yet();
    }
  } catch (const OutOfDiskSpace&) {
    requested_.reset();
    if (!batch_) {  // Otherwise the request has overtaken the batch, whose changes are still
                    // staged.
      hooks_.discarded();
    }
    throw;
  }
}

NotDurableYet Journal::not_durable_yet() const {
  const std::optional<Error> error = failure();
  return NotDurableYet(std::string("accepted, but not durable yet: ") +
                       (error ? error->what() : "the store is slow"));
}

bool Journal::try_commit(std::optional<Transaction>& transaction, bool is_first) {
  if (!transaction) {
    return true;
  }
  try {
    store_.commit(transaction->records);
  } catch (const Error& error) {
    if (is_first && dynamic_cast<const OutOfDiskSpace*>(&error) != nullptr) {
      throw;
    }
    set_failure(error);
    return false;
  } catch (const std::exception& error) {
    set_failure(
        {ErrorCode::kFailed, "cannot write to the store: " + message_for_peers(), error.what()});
    return false;
  }
  const Transaction committed = *std::exchange(transaction, std::nullopt);
  if (!requested_ && !batch_ && !is_queue_refused_) {
    clear_failure();
  }
  committed.on_commit();
  hooks_.committed(committed.records);
  return true;
}

void Journal::set_failure(const Error& error) {
  Lock lock(mutex_);
  const bool is_first = !std::exchange(failure_, error);
  last_attempt_ = Clock::now();
  work_done_.notify_all();
  lock.unlock();
  if (is_first) {
    log_event({.level = LogLevel::kError,
               .event = "store_failed",
               .message = error.log_message() + "; work is paused until the write succeeds"});
    hooks_.failed();
  }
}

void Journal::clear_failure() {
  Lock lock(mutex_);
  if (std::exchange(failure_, std::nullopt)) {
    lock.unlock();
    log_event({.event = "store_recovered", .message = "the store is writable again"});
  }
}

}  // namespace gradmill::coordinator
