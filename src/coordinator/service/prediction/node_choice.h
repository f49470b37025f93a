// Which node a batch of rows goes to.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "base/blob.h"
#include "base/digest.h"
#include "coordinator/core/nodes/node_registry.h"

namespace gradmill::coordinator {

/// Whether its file is sent to a node in about the time of a call.
[[nodiscard]] constexpr bool is_small_model(const BlobRef& file) { return file.bytes < 1U << 20U; }

/// The nodes that predict, how many calls each has in progress and which models it holds. A
/// single-threaded value.
class NodeChoice {
 public:
  /// Each node takes up to `calls_max` calls at a time.
  explicit NodeChoice(std::uint32_t calls_max) : calls_max_(calls_max) {}

  /// The node answers; another incarnation than before holds nothing, and has not failed.
  void serves(NodeId node, const std::string& incarnation);
  /// It gets no more calls; those in progress may end.
  void pauses(NodeId node);
  /// The node is no more, once its calls have ended.
  void remove(NodeId node);

  /// A node with room for a call: one that holds the model if there is any, of these the one with
  /// the fewest rows in progress, then the one that was given the fewest so far. While others
  /// serve, with room or without, it is none that is set aside, none that refused the model and
  /// none of `left_out`; one that refused comes last, since a failure may pass. A node has no room
  /// for a model that it lacks and cannot be sent now.
  [[nodiscard]] std::optional<NodeId> choose(const BlobRef& model,
                                             TimePoint now,
                                             std::span<const NodeId> left_out = {}) const;
  /// Whether some node that serves, and is not set aside, has no call in progress.
  [[nodiscard]] bool has_idle_node(TimePoint now) const;
  /// Whether there is a node that serves, with room or without.
  [[nodiscard]] bool has_node() const;
  [[nodiscard]] bool has_calls() const { return calls_ > 0; }
  /// How many nodes have refused the model.
  [[nodiscard]] std::size_t refusals_of(const BlobRef& model) const;

  void begin(NodeId node, std::uint64_t rows);
  void end(NodeId node, std::uint64_t rows);
  /// The node has been given the model.
  void holds(NodeId node, const BlobRef& model);
  /// The node, which has a call in progress, lacks the model. Returns whether that may be sent now:
  /// a node is sent one large model at a time and one small one, so that calls for small ones and
  /// for those that it holds do not wait for a long transfer.
  [[nodiscard]] bool begin_sending(NodeId node, const BlobRef& model);
  void end_sending(NodeId node, const BlobRef& model);

  /// A call about the model came to a good end.
  void works(NodeId node);
  /// One that took so long failed by the node's fault, so that nobody knows whether it holds the
  /// model. Sets the node aside for 100 ms, doubled with each such time in a row up to 5 s, or for
  /// as long as the call took; returns false if it was set aside already.
  bool fails(NodeId node, const BlobRef& model, Duration took, TimePoint now);
  /// The node does not take this model, as it will not before its next incarnation, and is as good
  /// as others for the rest; returns false if that was known.
  bool refuses(NodeId node, const BlobRef& model);

 private:
  struct Node {
    bool serves = false;
    bool removed = false;
    std::string incarnation;
    std::uint32_t calls = 0;
    std::uint64_t rows = 0;  // in progress
    std::uint64_t given = 0;
    std::set<Digest> models;
    std::set<Digest> refused;
    std::array<bool, 2> is_sent{};  // a small model, a large one
    unsigned failures = 0;          // in a row, without those while it was set aside
    TimePoint aside_until{};
  };

  std::uint32_t calls_max_;
  std::map<NodeId, Node> nodes_;
  std::uint32_t calls_ = 0;
};

}  // namespace gradmill::coordinator
