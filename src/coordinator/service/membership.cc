#include "coordinator/service/membership.h"

#include <numeric>
#include <set>

#include "base/error.h"
#include "coordinator/service/node_report.h"

namespace gradmill::coordinator {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kFirstBeatWait{1500};

}  // namespace

JoinAnswer Membership::join(const Address& address, const std::string& incarnation) {
  std::unique_lock lock = scheduler_.lock_running();
  if (is_taken_out(address)) {
    lock.unlock();
    if (incarnation_at(address) != incarnation) {
      return {
          .accepted = false,
          .message =
              "another process responds at " + address.text() +
              ", an address that was removed manually; set this node's address with --advertise",
          .coordinator = coordinator_};
    }
    lock = scheduler_.lock_running();
  }
  check_room_for(address);
  calls_.ask({},
             [&](TimePoint now) { return scheduler_->announce_node(address, incarnation, now); });
  try {
    calls_.await_durable(lock, "");
  } catch (const Error& error) {
    throw Error(ErrorCode::kUnavailable, error.what());  // The node is to try again.
  }
  const bool removed = scheduler_->nodes().at(node_at(address)).removed;
  return {.accepted = !removed,
          .message = removed ? "the node was removed manually; run gradmill node join " +
                                   address.text() + " to add it again"
                             : "",
          .coordinator = coordinator_,
          .heartbeat_interval = sessions_.heartbeat_interval()};
}

bool Membership::is_taken_out(const Address& address) const {
  const std::optional<NodeId> known = scheduler_->nodes().find(address);
  return known && scheduler_->nodes().at(*known).removed;
}

std::string Membership::incarnation_at(const Address& address) {
  try {
    return heartbeat_at(address).hello.incarnation;
  } catch (const Error& error) {
    throw Error(ErrorCode::kUnavailable, address.text() + ": " + error.what());
  }
}

wire::NodeStatus Membership::add_node(const Address& address, const std::string& call) {
  const auto is_member = [&] {
    return scheduler_->nodes().find(address) && !is_taken_out(address);
  };
  std::unique_lock lock = scheduler_.lock_running();
  if (!calls_.made(call) && !is_member()) {
    lock.unlock();
    check_answers(address);
    lock = scheduler_.lock_running();
  }
  if (!calls_.made(call)) {  // A later try may have overtaken this one.
    // Another call may have added it, and waits to be durable: that stands, whatever became of it.
    if (!is_member()) {
      calls_.check_store();
      check_room_for(address);
    }
    calls_.ask(call, [&](TimePoint now) {
      return scheduler_->add_node(address, NodeSource::kAdded, now);
    });
  }
  calls_.await_durable(lock, "");
  calls_.count_as_made(call);
  const NodeId node = node_at(address);
  // Its own heartbeats take over from here; what is shown should know of the first one.
  scheduler_.await(
      lock, kFirstBeatWait, [&] { return scheduler_->nodes().at(node).heard_at.has_value(); });
  return status_of(node);
}

void Membership::check_answers(const Address& address) {
  try {
    static_cast<void>(heartbeat_at(address));
  } catch (const ConnectionRefused& refused) {
    throw invalid_input(address.text() + ": " + refused.what() + "; start the node first");
  } catch (const Error& error) {
    throw invalid_input(address.text() + ": " + error.what() +
                        "; specify the HOST:PORT of a running compute node");
  }
}

wire::NodeStatus Membership::remove_node(const Address& address,
                                         std::chrono::milliseconds wait,
                                         const std::string& call) {
  std::unique_lock lock = scheduler_.lock_running();
  const NodeId node = node_at(address);
  if (!calls_.made(call)) {
    if (!scheduler_->nodes().at(node).removed) {
      calls_.check_store();
    }
    calls_.ask(call, [&](TimePoint now) { return scheduler_->remove_node(node, now); });
    sessions_.tell_of_changed_nodes();
  }
  calls_.await_durable(lock, "");
  calls_.count_as_made(call);
  const auto running = [&] {  // By whichever of its names.
    const std::set<NodeId> names = scheduler_->nodes().names_of(node);
    return std::accumulate(names.begin(), names.end(), std::size_t{0}, [&](auto sum, NodeId name) {
      return sum + scheduler_->nodes().at(name).offers.size();
    });
  };
  scheduler_.await(lock, wait, [&] { return running() == 0; });
  wire::NodeStatus status = status_of(node);
  status.running = static_cast<std::int32_t>(running());
  return status;
}

std::vector<NodeMember> Membership::members() {
  const std::unique_lock lock = scheduler_.lock();
  std::vector<NodeMember> all;
  for (NodeId id = 0; id < scheduler_->nodes().size(); ++id) {
    const Node& node = scheduler_->nodes().at(id);
    if (node.counts()) {
      all.push_back({node.address, node.hello.incarnation, node.state});
    }
  }
  return all;
}

std::vector<wire::NodeStatus> Membership::nodes() {
  const std::unique_lock lock = scheduler_.lock();
  std::vector<wire::NodeStatus> all;
  for (NodeId node = 0; node < scheduler_->nodes().size(); ++node) {
    if (scheduler_->nodes().at(node).counts()) {
      all.push_back(status_of(node));
    }
  }
  return all;
}

void Membership::check_room_for(const Address& address) const {
  if (!scheduler_->nodes().find(address) && scheduler_->nodes().members() >= kMembersMax) {
    throw Error(ErrorCode::kUnavailable,
                "the cluster has reached its limit of " + std::to_string(kMembersMax) + " nodes");
  }
}

NodeId Membership::node_at(const Address& address) const {
  const std::optional<NodeId> node = scheduler_->nodes().find(address);
  if (!node) {
    throw Error(ErrorCode::kNotFound,
                "no such node " + address.text() + "; see gradmill node list");
  }
  return *node;
}

wire::NodeStatus Membership::status_of(NodeId node) const {
  wire::NodeStatus status = report_node(*scheduler_, node, Clock::now());
  if (NodeSession* const session = sessions_.of(node)) {  // Else it has just been forgotten.
    const LinkBytes bytes = session->bytes();
    status.bytes_sent = static_cast<std::int64_t>(bytes.sent);
    status.bytes_received = static_cast<std::int64_t>(bytes.received);
  }
  return status;
}

Heartbeat Membership::heartbeat_at(const Address& address) {
  std::unique_lock lock = scheduler_.lock();
  const std::vector<std::string> live = scheduler_->jobs().live();
  lock.unlock();
  return sessions_.link_factory()(address)->heartbeat(live);
}

}  // namespace gradmill::coordinator
