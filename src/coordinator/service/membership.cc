#include "coordinator/service/membership.h"

#include <map>

#include <fmt/format.h>

#include "base/error.h"
#include "coordinator/service/node_report.h"
#include "protocol/model_name.h"

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::milliseconds kFirstBeatWait{1500};

/// Adds the registered versions of each model file to the statuses of the nodes that have loaded
/// it. `holders` maps a file to indexes into `nodes`.
void add_loaded_models(const ModelRegistry& registry,
                       const std::map<Digest, std::vector<std::size_t>>& holders,
                       std::vector<wire::NodeStatus>& nodes) {
  for (const auto& entry : registry.models()) {
    for (const auto& [number, version] : entry->versions) {
      const auto found = holders.find(version->file.digest);
      if (found == holders.end()) {
        continue;
      }
      for (const std::size_t index : found->second) {
        if (nodes[index].models.size() < kReportedModelsMax) {
          nodes[index].models.push_back(version_reference(entry->name, number));
        }
      }
    }
  }
}

}  // namespace

void Membership::check_reachable(const Address& address, const std::string& incarnation) {
  std::string reason = "another node responds there";
  try {
    if (heartbeat_at(address).hello.incarnation == incarnation) {
      return;
    }
  } catch (const Error& error) {
    reason = error.what();
  }
  throw Error(ErrorCode::kUnavailable,
              fmt::format("the coordinator cannot reach this node at {}: {}; open that port, or "
                          "set the node's address with --advertise",
                          address.text(),
                          reason));
}

JoinResult Membership::join(const Address& address, const std::string& incarnation) {
  std::unique_lock lock = scheduler_.lock_running();
  if (is_removed(address)) {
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
  check_member_limit(address);
  calls_.apply({},
               [&](TimePoint now) { return scheduler_->announce_node(address, incarnation, now); });
  try {
    calls_.await_durable(lock, "");
  } catch (const Error& error) {
    throw Error(ErrorCode::kUnavailable, error.what());  // Makes the node retry.
  }
  const bool removed = scheduler_->node(node_at(address)).removed;
  return {.accepted = !removed,
          .message = removed ? "the node was removed manually; run gradmill node join " +
                                   address.text() + " to add it again"
                             : "",
          .coordinator = coordinator_,
          .heartbeat_interval = sessions_.heartbeat_interval()};
}

bool Membership::is_removed(const Address& address) const {
  const Node* const node = scheduler_->find_node(address);
  return node != nullptr && node->removed;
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
    return scheduler_->find_node(address) != nullptr && !is_removed(address);
  };
  std::unique_lock lock = scheduler_.lock_running();
  if (!calls_.accepted_at(call) && !is_member()) {
    lock.unlock();
    check_responds(address);
    lock = scheduler_.lock_running();
  }
  if (!calls_.accepted_at(call)) {  // A retry may have overtaken this call.
    // If a concurrent call has added the node, this call only waits for that to be durable.
    if (!is_member()) {
      calls_.check_store();
      check_member_limit(address);
    }
    calls_.apply(call, [&](TimePoint now) {
      return scheduler_->add_node(address, NodeSource::kAdded, now);
    });
  }
  calls_.await_durable(lock, "");
  const NodeId node = node_at(address);
  // The returned status should reflect the session's first heartbeat.
  scheduler_.await(
      lock, kFirstBeatWait, [&] { return scheduler_->node(node).last_contact.has_value(); });
  return status_of(node);
}

void Membership::check_responds(const Address& address) {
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
  if (!calls_.accepted_at(call)) {
    if (!scheduler_->node(node).removed) {
      calls_.check_store();
    }
    calls_.apply(call, [&](TimePoint now) { return scheduler_->remove_node(node, now); });
  }
  calls_.await_durable(lock, "");
  const auto running = [&] {  // Counts the attempts under all addresses of the process.
    const std::string& incarnation = scheduler_->node(node).hello.incarnation;
    std::size_t attempts = 0;
    for (const Node* const member : scheduler_->nodes()) {
      attempts += member->hello.incarnation == incarnation ? member->attempts.size() : 0;
    }
    return attempts;
  };
  scheduler_.await(lock, wait, [&] { return running() == 0; });
  wire::NodeStatus status = status_of(node);
  status.running = static_cast<std::int32_t>(running());
  return status;
}

std::vector<NodeMember> Membership::members() {
  const std::unique_lock lock = scheduler_.lock();
  std::vector<NodeMember> all;
  for (const Node* const node : scheduler_->nodes()) {
    if (!node->foreign) {
      all.push_back({node->address, node->hello.incarnation, node->state});
    }
  }
  return all;
}

std::vector<wire::NodeStatus> Membership::nodes() {
  std::vector<wire::NodeStatus> all;
  std::map<Digest, std::vector<std::size_t>> holders;
  std::unique_lock lock = scheduler_.lock();
  for (const Node* const node : scheduler_->nodes()) {
    if (node->foreign) {
      continue;
    }
    if (node->state != NodeState::kFailed) {
      for (const Digest& file : node->usage.models) {
        holders[file].push_back(all.size());
      }
    }
    all.push_back(status_of(node->id));
  }
  lock.unlock();
  add_loaded_models(*models_.registry(), holders, all);
  return all;
}

ClusterLoad Membership::load() const {
  const std::unique_lock lock = scheduler_.lock();
  return scheduler_->load();
}

Provisioning Membership::provisioning() const {
  const std::unique_lock lock = scheduler_.lock();
  return scheduler_->provisioning();
}

void Membership::set_provisioning(const Provisioning& provisioning) {
  scheduler_.handle([&](TimePoint now) { return scheduler_->set_provisioning(provisioning, now); });
}

void Membership::check_member_limit(const Address& address) const {
  if (scheduler_->find_node(address) == nullptr && scheduler_->nodes().size() >= kNodesMax) {
    throw Error(ErrorCode::kUnavailable,
                fmt::format("the cluster has reached its limit of {} nodes", kNodesMax));
  }
}

NodeId Membership::node_at(const Address& address) const {
  const Node* const node = scheduler_->find_node(address);
  if (node == nullptr) {
    throw Error(ErrorCode::kNotFound,
                "no such node " + address.text() + "; see gradmill node list");
  }
  return node->id;
}

wire::NodeStatus Membership::status_of(NodeId node) const {
  wire::NodeStatus status = report_node(*scheduler_, node, TimePoint::clock::now());
  if (NodeSession* const session = sessions_.of(node)) {
    const LinkBytes bytes = session->bytes();
    status.bytes_sent = static_cast<std::int64_t>(bytes.sent);
    status.bytes_received = static_cast<std::int64_t>(bytes.received);
    status.bytes_per_second = session->bytes_per_second();
    status.relay_reason = session->relay_reason();
  }
  return status;
}

Heartbeat Membership::heartbeat_at(const Address& address) {
  return sessions_.link_factory()(address)->heartbeat();
}

}  // namespace gradmill::coordinator
