// The nodes that predict, their connections, and who gets the next free one.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <wire/coordinator_types.h>

#include "coordinator/service/prediction/predictor_request.h"

namespace gradmill::coordinator {
namespace {

// A node that has failed need not be asked soon again, so that nobody knows whether it still does.
constexpr std::chrono::minutes kFaultIsNews{1};

}  // namespace

/// Takes a connection for a batch. Under the lock.
RemotePredictor::Trip RemotePredictor::start(Batch batch, NodeId id) {
  Node& node = nodes_.at(id);
  Trip trip;
  if (node.idle.empty()) {
    trip.link = std::make_shared<Link>();
    trip.link->node = id;
    trip.link->link = make_link_(node.address);
    node.links.push_back(trip.link);
  } else {
    trip.link = std::move(node.idle.back());
    node.idle.pop_back();
  }
  for (const std::shared_ptr<Request>& request : batch) {
    trip.rows += request->rows.rows;
  }
  if (listener_ != nullptr) {
    listener_->batched(*batch.front()->model, trip.rows);
  }
  choice_.begin(id, trip.rows);
  choice_.holds(id, batch.front()->model->file);
  trip.batch = std::move(batch);
  return trip;
}

/// The connection is free; whoever waits may have it.
void RemotePredictor::end(const Trip& trip) {
  Batch woken;
  {
    const std::lock_guard lock(mutex_);
    const bool sent_model = std::exchange(trip.link->sends_model, false);
    if (sent_model) {
      choice_.end_sending(trip.link->node, trip.batch.front()->model->file);
    }
    choice_.end(trip.link->node, trip.rows);
    const auto node = nodes_.find(trip.link->node);
    if (node != nodes_.end() && !trip.link->interrupted &&
        std::find(node->second.links.begin(), node->second.links.end(), trip.link) !=
            node->second.links.end()) {
      if (trip.link->answered_at > node->second.answered_at) {
        node->second.answered_at = trip.link->answered_at;
        choice_.works(trip.link->node);
      }
      if (sent_model && trip.link->model_kept) {
        choice_.holds(trip.link->node, trip.batch.front()->model->file);
      }
      node->second.idle.push_back(trip.link);
    }
    woken = serve_waiting();
  }
  wake(woken);
}

/// The connection is not used again.
void RemotePredictor::drop(const std::shared_ptr<Link>& link) {
  const std::lock_guard lock(mutex_);
  link->interrupted = true;
  if (const auto node = nodes_.find(link->node); node != nodes_.end()) {
    std::erase(node->second.links, link);
  }
}

bool RemotePredictor::holds_back() const {
  const auto now = Clock::now();
  return options_.batch_delay.count() > 0 && !choice_.has_idle_node(now) &&
         !queue_.has_full_batch() && now < queue_.waits_since() + options_.batch_delay;
}

/// Gives what waits to nodes with room; returns those who make the calls, to be woken. Under the
/// lock.
RemotePredictor::Batch RemotePredictor::serve_waiting() {
  Batch leaders;
  while (!queue_.empty()) {
    std::optional<NodeId> node;
    const bool has_room = queue_.bring_forward([&](const Request& next) {
      const auto found = choice_.choose(next.model->file, Clock::now(), next.failed_by);
      node = found ? found : node;
      return found.has_value();
    });
    if (!has_room && !choice_.has_calls() && !choice_.has_node()) {
      Batch lost = queue_.take_all();
      fail(lost, no_node());
      std::move(lost.begin(), lost.end(), std::back_inserter(leaders));
      break;
    }
    if (!has_room) {
      break;
    }
    if (holds_back()) {
      held_back_.notify_all();
      break;
    }
    const Batch batch = queue_.take();
    const std::shared_ptr<Request>& leader = batch.front();
    try {
      leader->trip = start(batch, *node);
      leader->state.store(State::kLeads, std::memory_order_release);
      leaders.push_back(leader);
    } catch (const std::exception&) {  // No descriptor or no memory for a connection.
      Batch lost = queue_.take_all();
      lost.insert(lost.end(), batch.begin(), batch.end());
      fail(lost, Error(ErrorCode::kUnavailable, message_for_peers() + "; try again later"));
      std::move(lost.begin(), lost.end(), std::back_inserter(leaders));
    }
  }
  return leaders;
}

void RemotePredictor::Node::end_calls() {
  for (const std::shared_ptr<Link>& link : std::exchange(links, {})) {
    link->interrupted = true;
    link->link->interrupt();
  }
  idle.clear();
}

void RemotePredictor::Node::drop_idle() {
  for (const std::shared_ptr<Link>& link : std::exchange(idle, {})) {
    std::erase(links, link);
  }
}

void RemotePredictor::node_serves(NodeId id,
                                  const Address& address,
                                  const std::string& incarnation) {
  Batch woken;
  {
    const std::lock_guard lock(mutex_);
    Node& node = nodes_[id];
    node.address = address;
    if (std::exchange(node.incarnation, incarnation) != incarnation) {
      node.end_calls();  // A machine that vanished has closed no connection.
    }
    choice_.serves(id, incarnation);
    woken = serve_waiting();
  }
  wake(woken);
}

void RemotePredictor::node_silent(NodeId id) {
  const std::lock_guard lock(mutex_);
  choice_.pauses(id);
  if (const auto node = nodes_.find(id); node != nodes_.end()) {
    node->second.drop_idle();
  }
}

void RemotePredictor::node_gone(NodeId id) {
  Batch woken;
  {
    const std::lock_guard lock(mutex_);
    choice_.remove(id);
    if (const auto node = nodes_.find(id); node != nodes_.end()) {
      node->second.end_calls();
      nodes_.erase(node);
    }
    woken = serve_waiting();
  }
  wake(woken);
}

void RemotePredictor::keep_time() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    if (queue_.empty()) {
      held_back_.wait(lock);
    } else {
      const auto due = queue_.waits_since() + options_.batch_delay;
      if (Clock::now() < due) {
        held_back_.wait_until(lock, due);
      } else {
        // It waits for a call to end, which serves it.
        held_back_.wait(lock);
      }
    }
    const Batch woken = serve_waiting();
    lock.unlock();
    wake(woken);
    lock.lock();
  }
}

void RemotePredictor::tell_of_answers(std::vector<wire::NodeStatus>& nodes) {
  const auto now = Clock::now();
  std::map<std::string, TimePoint> answers;  // By host:port.
  std::map<std::string, std::string> faults;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [id, node] : nodes_) {
      if (node.answered_at != TimePoint{}) {
        answers[node.address.text()] = node.answered_at;
      }
      if (node.failed_at > node.answered_at && now - node.failed_at < kFaultIsNews) {
        faults[node.address.text()] = node.fault;
      }
    }
  }
  for (wire::NodeStatus& node : nodes) {
    if (const auto answer = answers.find(node.node); answer != answers.end()) {
      const double ago = std::chrono::duration<double>(now - answer->second).count();
      node.__set_last_query_seconds_ago(
          node.__isset.last_query_seconds_ago ? std::min(node.last_query_seconds_ago, ago) : ago);
    }
    if (const auto fault = faults.find(node.node); fault != faults.end() && node.trouble.empty()) {
      node.trouble = "failed to predict: " + fault->second;
    }
  }
}

}  // namespace gradmill::coordinator
