#include "coordinator/service/node_session.h"

#include <algorithm>
#include <utility>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

/// Returns whether the node may still be running an attempt that ended with `status`.
bool may_leave_orphan(AttemptStatus status) {
  return status == AttemptStatus::kConnectionLost || status == AttemptStatus::kInvalidResult ||
         status == AttemptStatus::kUnavailable;
}

/// Returns whether an outcome suggests that the node has failed or is shutting down.
bool warrants_probe(AttemptStatus status, AttemptIntent intent) {
  switch (status) {
    case AttemptStatus::kConnectionLost:
    case AttemptStatus::kBusy:
    case AttemptStatus::kNotFound:
      return true;
    case AttemptStatus::kCancelled:
      return intent != AttemptIntent::kCancel;
    case AttemptStatus::kYielded:
      return intent == AttemptIntent::kRun;
    default:
      return false;
  }
}

}  // namespace

NodeSession::NodeSession(NodeId node,
                         Address address,
                         std::chrono::milliseconds interval,
                         NodeLinkFactory make_link,
                         NodeEvents& events)
    : node_(node),
      address_(std::move(address)),
      interval_(interval),
      make_link_(std::move(make_link)),
      events_(events),
      heartbeat_link_(make_link_(address_)) {}

NodeSession::~NodeSession() { stop(); }

void NodeSession::start() {
  heartbeat_thread_ = std::thread([this] { run_heartbeats(); });
}

void NodeSession::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;  // From here on, no slot is added.
    intents_.clear();
    queue_.clear();
  }
  queued_.notify_all();
  heartbeat_due_.notify_all();
  heartbeat_link_->interrupt();
  abort_calls();
  if (heartbeat_thread_.joinable()) {
    heartbeat_thread_.join();
  }
  for (Slot& slot : slots_) {
    if (slot.thread.joinable()) {
      slot.thread.join();
    }
  }
}

void NodeSession::start_attempt(StartAttempt attempt) {
  const std::lock_guard lock(mutex_);
  intents_[attempt.request.id] = AttemptIntent::kRun;
  queue_.push_back(std::move(attempt));
  queued_.notify_one();
}

void NodeSession::yield(const TaskId& task) {
  const std::lock_guard lock(mutex_);
  if (const auto found = intents_.find(task); found != intents_.end()) {
    found->second = AttemptIntent::kYield;
  }
}

void NodeSession::cancel(const TaskId& task) {
  const std::lock_guard lock(mutex_);
  intents_.erase(task);
}

void NodeSession::abort_calls() {
  const std::lock_guard lock(mutex_);
  for (Slot& slot : slots_) {
    slot.needs_new_link = true;
    slot.link->interrupt();
  }
}

LinkBytes NodeSession::bytes() {
  LinkBytes sum = heartbeat_link_->bytes();
  const std::lock_guard lock(mutex_);
  sum += replaced_link_bytes_;
  for (const Slot& slot : slots_) {
    sum += slot.link->bytes();
  }
  return sum;
}

double NodeSession::bytes_per_second() {
  const std::lock_guard lock(mutex_);
  return bytes_per_second_;
}

std::string NodeSession::relay_reason() {
  const std::string reason = access_.store.failure();
  return reason.empty() ? access_.buckets.failure() : reason;
}

void NodeSession::run_heartbeats() {
  constexpr std::chrono::milliseconds kReconnectInterval{250};
  for (;;) {
    const bool responded = send_heartbeat();
    update_traffic_rate(TimePoint::clock::now());
    std::unique_lock lock(mutex_);
    if (!responded) {
      discard_idle_links();
    }
    const auto wait = responded ? interval_ : std::min(interval_, kReconnectInterval);
    heartbeat_due_.wait_for(lock, wait, [this] { return stopping_ || probe_now_; });
    if (stopping_) {
      return;
    }
    probe_now_ = false;
  }
}

bool NodeSession::send_heartbeat() {
  const TimePoint sent_at = TimePoint::clock::now();
  try {
    Heartbeat beat = heartbeat_link_->heartbeat();
    beat.took = TimePoint::clock::now() - sent_at;
    if (beat.hello.incarnation != incarnation_) {
      start_incarnation(beat.hello);
    }
    events_.heartbeat(node_, beat);
    if (!std::exchange(is_leaving_, beat.leaving) && beat.leaving) {
      const std::lock_guard lock(mutex_);
      probe_now_ = true;  // The node waits for the next heartbeat as an acknowledgement.
    }
    return true;
  } catch (const ConnectionRefused& refused) {
    events_.node_gone(node_, refused.what());
  } catch (const NoNode& other) {
    events_.found_no_node(node_, other.what());
  } catch (const Error& error) {
    events_.heartbeat_missed(node_, error.what());
  } catch (const std::exception&) {  // This process lacks threads or memory, perhaps temporarily.
    events_.heartbeat_missed(node_, "the coordinator cannot contact it: " + message_for_peers());
  }
  return false;
}

void NodeSession::update_traffic_rate(TimePoint now) {
  const double seconds = to_seconds(now - window_start_);
  if (seconds < 1) {
    return;
  }
  const LinkBytes traffic = bytes();
  const std::uint64_t total = traffic.sent + traffic.received;
  const std::lock_guard lock(mutex_);
  bytes_per_second_ = static_cast<double>(total - bytes_at_window_start_) / seconds;
  bytes_at_window_start_ = total;
  window_start_ = now;
}

void NodeSession::start_incarnation(const NodeHello& hello) {
  constexpr std::uint32_t kSlotThreadsMax = 64;
  const std::lock_guard lock(mutex_);
  orphans_.clear();
  access_.store.succeeded();  // The restart may have been the remedy.
  access_.buckets.succeeded();
  while (!stopping_ && slots_.size() < std::clamp(hello.slots, 1U, kSlotThreadsMax)) {
    Slot& slot = slots_.emplace_back();
    try {
      slot.link = make_link_(address_);
      slot.thread = std::thread([this, &slot] { run_slot(slot); });
    } catch (...) {
      slots_.pop_back();
      throw;
    }
  }
  incarnation_ = hello.incarnation;
}

void NodeSession::run_slot(Slot& slot) {
  while (const std::optional<StartAttempt> attempt = next_attempt()) {
    const TaskId& task = attempt->request.id;
    AttemptOutcome outcome = execute(slot, *attempt);
    const AttemptIntent intent = intent_of(task);
    std::unique_lock lock(mutex_);
    if (stopping_) {
      return;
    }
    if (outcome.status == AttemptStatus::kConnectionLost) {
      if (slot.needs_new_link) {  // An aborted call says nothing about the node.
        outcome = {AttemptStatus::kCancelled};
      } else {
        discard_idle_links();
      }
    }
    if (warrants_probe(outcome.status, intent)) {
      probe_now_ = true;
      heartbeat_due_.notify_all();
    }
    slot.is_busy = false;
    intents_.erase(task);
    lock.unlock();
    events_.attempt_ended(node_, task, std::move(outcome));
  }
}

std::optional<StartAttempt> NodeSession::next_attempt() {
  std::unique_lock lock(mutex_);
  queued_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
  if (stopping_) {
    return std::nullopt;
  }
  StartAttempt attempt = std::move(queue_.front());
  queue_.pop_front();
  return attempt;
}

AttemptIntent NodeSession::intent_of(const TaskId& task) {
  const std::lock_guard lock(mutex_);
  const auto found = intents_.find(task);
  return found == intents_.end() ? AttemptIntent::kCancel : found->second;
}

AttemptOutcome NodeSession::execute(Slot& slot, const StartAttempt& attempt) {
  const TaskId& task = attempt.request.id;
  try {
    NodeLink& link = acquire_link(slot);
    if (intent_of(task) == AttemptIntent::kCancel) {
      return {AttemptStatus::kCancelled};
    }
    cancel_orphans(link);
    const AttemptHooks hooks = {.intent = [&] { return intent_of(task); },
                                .on_running =
                                    [&](ml::FitProgress progress) {
                                      events_.attempt_running(node_, task, std::move(progress));
                                    },
                                .load = [this](const BlobRef& blob) { return events_.load(blob); },
                                .stores = events_.object_stores(),
                                .access = &access_};
    AttemptOutcome outcome = run_attempt(link, attempt, uploads_, hooks);
    if (may_leave_orphan(outcome.status)) {
      const std::lock_guard lock(mutex_);
      orphans_.insert(task);
    }
    return outcome;
  } catch (const std::exception&) {
    return outcome_of_link_error();
  }
}

NodeLink& NodeSession::acquire_link(Slot& slot) {
  const std::lock_guard lock(mutex_);
  if (slot.needs_new_link) {
    replaced_link_bytes_ += std::exchange(slot.link, make_link_(address_))->bytes();
    slot.needs_new_link = false;
  }
  slot.is_busy = true;
  return *slot.link;
}

void NodeSession::cancel_orphans(NodeLink& link) {
  std::unique_lock lock(mutex_);
  while (!orphans_.empty()) {
    const TaskId orphan = *orphans_.begin();
    lock.unlock();
    link.cancel_task(orphan);
    lock.lock();
    orphans_.erase(orphan);
  }
}

void NodeSession::discard_idle_links() {
  for (Slot& slot : slots_) {
    slot.needs_new_link = slot.needs_new_link || !slot.is_busy;
  }
}

}  // namespace gradmill::coordinator
