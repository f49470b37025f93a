#include "coordinator/service/node_session.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/error.h"

namespace gradmill::coordinator {
namespace {

// A node that does not answer is asked again this soon, or after its interval.
constexpr std::chrono::milliseconds kConnectRetry{250};
// A node may ask for no more slots than this: each is a thread here.
constexpr std::uint32_t kSlotsMax = 64;

/// Whether both are offers of one task.
bool is_same_task(const TaskId& one, const TaskId& other) {
  return one.job == other.job && one.round == other.round && one.shard == other.shard;
}

bool found_no_room(const TaskOutcome& outcome) {
  const auto* const lost = std::get_if<TaskLost>(&outcome);
  return lost != nullptr &&
         (lost->reason == LossReason::kBusy || lost->reason == LossReason::kWorksForOthers);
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
      heartbeats_(make_link_(address_)) {}

NodeSession::~NodeSession() { stop(); }

void NodeSession::start() {
  watcher_ = std::thread([this] { watch(); });
}

void NodeSession::offer(TaskOffer offer) {
  const std::lock_guard lock(mutex_);
  wanted_.insert(offer.id);
  offers_.push_back(std::move(offer));
  offered_.notify_one();
}

void NodeSession::cancel(const TaskId& task) {
  const std::lock_guard lock(mutex_);
  wanted_.erase(task);
}

void NodeSession::end_calls() {
  const std::lock_guard lock(mutex_);
  for (Slot& slot : slots_) {
    slot.cut = true;
    slot.link->interrupt();
  }
}

void NodeSession::stop() {
  std::deque<Slot> slots;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    wanted_.clear();
    offers_.clear();
    offered_.notify_all();
    watched_.notify_all();
  }
  heartbeats_->interrupt();
  if (watcher_.joinable()) {
    watcher_.join();
  }
  {
    const std::lock_guard lock(mutex_);  // A slot may be replacing its link.
    slots.swap(slots_);                  // The watcher alone added to it.
    for (Slot& slot : slots) {
      slot.link->interrupt();
    }
  }
  for (Slot& slot : slots) {
    slot.thread.join();
  }
}

LinkBytes NodeSession::bytes() {
  LinkBytes sum = heartbeats_->bytes();
  const std::lock_guard lock(mutex_);
  sum += past_bytes_;
  for (const Slot& slot : slots_) {
    sum += slot.link->bytes();
  }
  return sum;
}

void NodeSession::watch() {
  for (;;) {
    const bool answered = beat();
    std::unique_lock lock(mutex_);
    if (stopping_) {
      return;
    }
    if (!answered) {
      distrust_idle_links();
    }
    watched_.wait_for(lock, answered ? interval_ : std::min(interval_, kConnectRetry), [this] {
      return stopping_ || check_now_;
    });
    check_now_ = false;
  }
}

bool NodeSession::beat() {
  const std::vector<std::string> live = events_.live_jobs();
  const auto asked_at = std::chrono::steady_clock::now();
  const auto took = [&] { return std::chrono::steady_clock::now() - asked_at; };
  try {
    Heartbeat beat = heartbeats_->heartbeat(live);
    beat.took = took();
    if (beat.hello.incarnation != incarnation_) {
      sent_.clear();
      open_slots(beat.hello.slots);
      incarnation_ = beat.hello.incarnation;
    }
    events_.heartbeat(node_, beat);
    return true;
  } catch (const ConnectionRefused& refused) {
    events_.node_gone(node_, refused.what(), took());
  } catch (const NoNode& other) {
    events_.found_no_node(node_, other.what(), took());
  } catch (const Error& error) {
    events_.heartbeat_missed(node_, error.what());
  } catch (const std::exception&) {  // No thread or no memory left here, which may pass.
    events_.heartbeat_missed(node_, "the coordinator cannot contact it: " + message_for_peers());
  }
  return false;
}

void NodeSession::open_slots(std::uint32_t slots) {
  const std::lock_guard lock(mutex_);
  while (!stopping_ && slots_.size() < std::clamp(slots, 1U, kSlotsMax)) {
    Slot& slot = slots_.emplace_back();
    try {
      slot.link = make_link_(address_);
      slot.thread = std::thread([this, &slot] { work(slot); });
    } catch (...) {
      slots_.pop_back();
      throw;
    }
  }
}

std::optional<TaskOffer> NodeSession::next_offer() {
  std::unique_lock lock(mutex_);
  offered_.wait(lock, [this] { return stopping_ || !offers_.empty(); });
  if (stopping_) {
    return std::nullopt;
  }
  TaskOffer offer = std::move(offers_.front());
  offers_.pop_front();
  return offer;
}

void NodeSession::renew(Slot& slot) {
  const std::lock_guard lock(mutex_);
  if (slot.cut) {
    std::unique_ptr<NodeLink> link = make_link_(address_);
    past_bytes_ += slot.link->bytes();
    slot.link = std::move(link);
    slot.cut = false;
  }
  slot.is_calling = true;
}

void NodeSession::distrust_idle_links() {
  for (Slot& slot : slots_) {
    slot.cut = slot.cut || !slot.is_calling;
  }
}

std::vector<TaskId> NodeSession::unwanted_astray() const {
  std::vector<TaskId> unwanted = astray_;
  std::erase_if(unwanted, [this](const TaskId& astray) {
    return std::ranges::any_of(wanted_,
                               [&](const TaskId& one) { return is_same_task(one, astray); });
  });
  return unwanted;
}

void NodeSession::make_room(NodeLink& link, const TaskId& next) {
  std::unique_lock lock(mutex_);
  const bool goes_on =
      std::erase_if(astray_, [&](const TaskId& one) { return is_same_task(one, next); }) > 0;
  if (!goes_on && wanted_.size() + unwanted_astray().size() > slots_.size()) {
    end_one_astray(link, std::move(lock));
  }
}

void NodeSession::end_one_astray(NodeLink& link, std::unique_lock<std::mutex> lock) {
  const std::vector<TaskId> unwanted = unwanted_astray();
  if (unwanted.empty()) {
    return;
  }
  std::erase(astray_, unwanted.front());
  lock.unlock();
  try {
    link.cancel_task(unwanted.front());
  } catch (...) {
    lock.lock();
    astray_.insert(astray_.begin(), unwanted.front());
    throw;
  }
}

TaskOutcome NodeSession::run(Slot& slot, const TaskOffer& offer) {
  const TaskId& task = offer.id;
  const TaskRunHooks hooks = {
      .taken = [&] { events_.task_taken(task); },
      .accepted = [&] { events_.task_accepted(task); },
      .wanted =
          [&] {
            const std::lock_guard lock(mutex_);
            return wanted_.contains(task);
          },
      .load_shard = [&] { return events_.load_input(task.job, offer.shard); },
  };
  TaskOutcome outcome = TaskLost{LossReason::kCancelled, std::nullopt};
  bool is_sent = false;
  try {
    renew(slot);
    if (!hooks.wanted()) {
      const std::lock_guard lock(mutex_);
      slot.is_calling = false;
      return outcome;
    }
    make_room(*slot.link, task);
    is_sent = true;
    outcome = run_task(*slot.link, offer, sent_, hooks);
    if (found_no_room(outcome)) {  // Other coordinators have slots, or blobs are awaited there.
      end_one_astray(*slot.link, std::unique_lock(mutex_));
    }
  } catch (const std::exception&) {
    outcome = loss_by_exception();
  }
  const std::lock_guard lock(mutex_);
  if (auto* const lost = std::get_if<TaskLost>(&outcome)) {
    if (slot.cut) {  // What breaks then is no news of the node, which may be back already.
      *lost = {LossReason::kCancelled, std::nullopt};
    }
    const bool is_left_there = lost->fault || lost->reason == LossReason::kOutOfMemory;
    if (is_sent && (slot.cut || is_left_there)) {
      astray_.push_back(task);
    }
    if (lost->reason == LossReason::kConnectionLost) {
      distrust_idle_links();
    }
  }
  slot.is_calling = false;
  return outcome;
}

void NodeSession::work(Slot& slot) {
  while (const std::optional<TaskOffer> offer = next_offer()) {
    const TaskId& task = offer->id;
    TaskOutcome outcome = run(slot, *offer);
    {
      const std::lock_guard lock(mutex_);
      if (stopping_) {
        return;
      }
      const bool was_wanted = wanted_.erase(task) > 0;
      const auto* const lost = std::get_if<TaskLost>(&outcome);
      if (lost != nullptr && (lost->fault || was_wanted)) {  // It may have failed, or be leaving.
        check_now_ = true;
        watched_.notify_all();
      }
    }
    // Only deltas wait for their round. Predictions and fits are saved as they come.
    const bool is_delta = !offer->rows && !offer->job->is_ensemble();
    if (auto* const result = std::get_if<TaskResult>(&outcome); result != nullptr && is_delta) {
      events_.keep(*result);
    }
    events_.task_ended(node_, task, std::move(outcome));
  }
}

}  // namespace gradmill::coordinator
