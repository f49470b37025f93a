#include "coordinator/election/leader_election.h"

#include <exception>
#include <utility>

#include "base/event_log.h"

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::milliseconds kLeasePollInterval{200};
constexpr std::chrono::milliseconds kLeaseRenewalInterval = kLeaseDuration / 6;

}  // namespace

LeaderElection::~LeaderElection() { resign(); }

void LeaderElection::start(std::shared_ptr<Store> store, std::string address) {
  store_ = std::move(store);
  address_ = std::move(address);
  attempt();
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void LeaderElection::resign() {
  thread_ = {};  // Stops and joins the thread.
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(state_, State::kDeposed) != State::kElected) {
      return;
    }
  }
  try {
    store_->release_lease();
  } catch (const std::exception& error) {  // The lease will expire instead.
    log_event(
        {.level = LogLevel::kWarning, .event = "lease_not_released", .message = error.what()});
  }
}

LeaderElection::State LeaderElection::state() const {
  const std::lock_guard lock(mutex_);
  return state_;
}

bool LeaderElection::holds_lease() const {
  const std::lock_guard lock(mutex_);
  return state_ == State::kElected && Clock::now() < expiry_;
}

std::string LeaderElection::other_leader() const {
  const std::lock_guard lock(mutex_);
  return other_leader_;
}

void LeaderElection::run(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (state_ != State::kDeposed) {
    const auto interval = state_ == State::kElected ? kLeaseRenewalInterval : kLeasePollInterval;
    if (timer_.wait_for(lock, stop, interval, [&] { return stop.stop_requested(); })) {
      return;
    }
    lock.unlock();
    attempt();
    lock.lock();
  }
}

void LeaderElection::attempt() {
  try {
    if (state() == State::kStandby) {
      acquire();
    } else {
      renew();
    }
    if (std::exchange(is_failing_, false)) {
      log_event({.event = "lease_available", .message = "the database is responding again"});
    }
  } catch (const std::exception& error) {
    if (!std::exchange(is_failing_, true)) {
      const auto* const detailed = dynamic_cast<const Error*>(&error);
      log_event({.level = LogLevel::kWarning,
                 .event = "lease_unavailable",
                 .message = (detailed != nullptr ? detailed->log_message() : error.what()) +
                            "; retrying"});
    }
  }
}

void LeaderElection::acquire() {
  // Counting from before the request makes the lease expire here before it does in the database.
  const Clock::time_point requested = Clock::now();
  const Election election = store_->try_acquire_lease(address_);
  // The lease may still belong to an earlier process that had this address.
  const std::string other = election.won || election.leader == address_ ? "" : election.leader;
  std::unique_lock lock(mutex_);
  const bool has_changed = std::exchange(other_leader_, other) != other;
  if (election.won) {
    state_ = State::kElected;
    expiry_ = requested + kLeaseDuration;
  }
  lock.unlock();
  if (election.won) {
    log_event({.event = "leader_elected", .message = "this coordinator is now the leader"});
  } else if (has_changed && !other.empty()) {
    log_event({.event = "standby", .message = "the leader is " + other});
  }
}

void LeaderElection::renew() {
  const Clock::time_point requested = Clock::now();
  const bool is_renewed = store_->renew_lease();
  const std::lock_guard lock(mutex_);
  if (is_renewed) {
    expiry_ = requested + kLeaseDuration;
  } else {
    state_ = State::kDeposed;
  }
}

}  // namespace gradmill::coordinator
