// Policies: which node gets a task.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/task.h"

namespace gradmill::coordinator {

/// A node's number in the registry; it never changes while the coordinator runs.
using NodeId = std::uint32_t;

/// What a policy may know of a node. Only live nodes that may take the task are shown to it.
struct NodeView {
  NodeId id = 0;
  std::uint32_t in_flight = 0;  ///< Tasks queued at or offered to the node.
  std::uint32_t slots = 1;      ///< Tasks it trains at a time, >= 1.
  double seconds_per_row = 0;   ///< Moving average over its tasks; 0 while unknown.
  double refusal_share = 0;     ///< Moving average over its offers, in [0, 1].
  double rows_per_task = 0;     ///< Of the tasks that its speed was measured by.
};

/// The nodes that may get a task, and what spares a policy the look at each of thousands.
struct Candidates {
  Candidates() = default;
  /// Knows nothing of their speeds. `nodes` must outlive this.
  Candidates(const std::vector<NodeView>& nodes);  // NOLINT(google-explicit-constructor)

  std::span<const NodeView> all;
  std::span<const NodeView> free;  ///< From the first to the last of them with a free slot.
  double least_per_slot = 0;       ///< Seconds per row over slots: none that is full has less.
  double rows_of_task = 0;         ///< Of the task that seeks a node; 0 if that is not to matter.
};

/// A rule that picks nodes. Decides from the views and its own memory alone: no clock, lock, log or
/// I/O. Not thread-safe.
class Policy {
 public:
  virtual ~Policy() = default;
  [[nodiscard]] virtual std::string_view name() const = 0;
  /// The node that gets the next of `waiting` tasks; nothing if there is none, or if it is better
  /// to wait until a busy one is free.
  [[nodiscard]] virtual std::optional<NodeId> pick(const Candidates& candidates,
                                                   std::size_t waiting) = 0;
  /// Whether it only ever picks nodes with a free slot, so that it need not be asked without one.
  [[nodiscard]] virtual bool waits_for_slots() const { return false; }
  [[nodiscard]] virtual LoadRule load_rule() const = 0;
};

/// What users call the policies: the number of each, and behind it its name.
[[nodiscard]] std::span<const std::string_view> policy_names();
/// The policy that has this name or number. `seed` is for its random choices. Throws
/// Error(kInvalidInput) if there is none.
[[nodiscard]] std::unique_ptr<Policy> make_policy(std::string_view name, std::uint64_t seed);

}  // namespace gradmill::coordinator
