#include "coordinator/service/prediction/node_choice.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

namespace gradmill::coordinator {
namespace {

constexpr std::chrono::milliseconds kShunnedFirst{100};
constexpr std::chrono::seconds kShunnedMax{5};

std::size_t size_class(const BlobRef& model) { return is_small_model(model) ? 0 : 1; }

/// Adds `model`; false if it is there.
bool note(std::set<Digest>& models, const Digest& model) {
  // A node drops models as it likes; to remember more of them helps nobody.
  constexpr std::size_t kModelsKept = 256;
  if (models.size() >= kModelsKept && !models.contains(model)) {
    models.clear();
  }
  return models.insert(model).second;
}

}  // namespace

void NodeChoice::serves(NodeId id, const std::string& incarnation) {
  Node& node = nodes_[id];
  node.serves = true;
  node.removed = false;
  if (node.incarnation != incarnation) {
    node.incarnation = incarnation;
    node.models.clear();
    node.refused.clear();
    node.failures = 0;
    node.aside_until = {};
  }
}

void NodeChoice::pauses(NodeId id) {
  if (const auto node = nodes_.find(id); node != nodes_.end()) {
    node->second.serves = false;
  }
}

void NodeChoice::remove(NodeId id) {
  const auto node = nodes_.find(id);
  if (node == nodes_.end()) {
    return;
  }
  node->second.serves = false;
  node->second.removed = true;
  if (node->second.calls == 0) {
    nodes_.erase(node);
  }
}

std::optional<NodeId> NodeChoice::choose(const BlobRef& model,
                                         TimePoint now,
                                         std::span<const NodeId> left_out) const {
  const auto is_full = [&](const Node& node) {
    return node.calls >= calls_max_ ||
           (node.is_sent.at(size_class(model)) && !node.models.contains(model.digest));
  };
  std::optional<NodeId> best;
  // A full node is worth waiting for if all with room have failed.
  std::tuple<bool, bool, bool, bool, bool, std::uint64_t, std::uint64_t> least;
  for (const auto& [id, node] : nodes_) {
    if (!node.serves) {
      continue;
    }
    const std::tuple cost(node.refused.contains(model.digest),
                          std::find(left_out.begin(), left_out.end(), id) != left_out.end(),
                          node.aside_until > now,
                          is_full(node),
                          !node.models.contains(model.digest),
                          node.rows,
                          node.given);
    if (!best || cost < least) {
      best = id;
      least = cost;
    }
  }
  return best && !is_full(nodes_.at(*best)) ? best : std::nullopt;
}

bool NodeChoice::has_idle_node(TimePoint now) const {
  return std::any_of(nodes_.begin(), nodes_.end(), [&](const auto& entry) {
    const Node& node = entry.second;
    return node.serves && node.aside_until <= now && node.calls == 0;
  });
}

bool NodeChoice::has_node() const {
  return std::any_of(
      nodes_.begin(), nodes_.end(), [](const auto& entry) { return entry.second.serves; });
}

std::size_t NodeChoice::refusals_of(const BlobRef& model) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      nodes_, [&](const auto& entry) { return entry.second.refused.contains(model.digest); }));
}

void NodeChoice::begin(NodeId id, std::uint64_t rows) {
  Node& node = nodes_.at(id);
  ++node.calls;
  ++calls_;
  node.rows += rows;
  node.given += rows;
}

void NodeChoice::end(NodeId id, std::uint64_t rows) {
  const auto node = nodes_.find(id);
  --calls_;
  --node->second.calls;
  node->second.rows -= rows;
  if (node->second.removed && node->second.calls == 0) {
    nodes_.erase(node);
  }
}

void NodeChoice::holds(NodeId id, const BlobRef& model) {
  note(nodes_.at(id).models, model.digest);
}

bool NodeChoice::begin_sending(NodeId id, const BlobRef& model) {
  Node& node = nodes_.at(id);
  node.models.erase(model.digest);
  return !std::exchange(node.is_sent.at(size_class(model)), true);
}

void NodeChoice::end_sending(NodeId id, const BlobRef& model) {
  nodes_.at(id).is_sent.at(size_class(model)) = false;
}

void NodeChoice::works(NodeId id) { nodes_.at(id).failures = 0; }

bool NodeChoice::fails(NodeId id, const BlobRef& model, Duration took, TimePoint now) {
  Node& node = nodes_.at(id);
  node.models.erase(model.digest);
  if (node.aside_until > now) {
    return false;
  }
  constexpr unsigned kDoublingsMax = 10;
  const Duration pause = kShunnedFirst * (1U << std::min(node.failures, kDoublingsMax));
  node.aside_until = now + std::min<Duration>(kShunnedMax, std::max(pause, took));
  ++node.failures;
  return true;
}

bool NodeChoice::refuses(NodeId id, const BlobRef& model) {
  Node& node = nodes_.at(id);
  node.models.erase(model.digest);
  return note(node.refused, model.digest);
}

}  // namespace gradmill::coordinator
