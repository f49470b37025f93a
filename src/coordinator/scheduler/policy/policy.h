// Placement policies, which pick the node for a task.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

#include "protocol/task.h"

namespace gradmill::coordinator {

/// Identifies a node. Not reused while the coordinator runs.
using NodeId = std::uint32_t;

/// What a policy knows about a node that may run the task.
struct NodeView {
  NodeId id = 0;
  std::uint32_t in_flight = 0;  ///< The slots that are not available to the job.
  std::uint32_t slots = 1;      ///< At least 1.
  double seconds_per_row = 0;   ///< A moving average over the job's tasks; 0 if unknown.
  double refusal_share = 0;     ///< A moving average over the node's attempts, in [0, 1].

  [[nodiscard]] bool has_free_slot() const { return in_flight < slots; }
};

/// Picks nodes without a clock or I/O. Not thread-safe.
class Policy {
 public:
  virtual ~Policy() = default;
  [[nodiscard]] virtual std::string_view name() const = 0;
  /// Picks the node for the first of `waiting` tasks. If that node is full, the task queues for it.
  /// Returns nullopt to postpone the choice, which is allowed only if `nodes` is empty or includes
  /// a full node.
  [[nodiscard]] virtual std::optional<NodeId> pick(std::span<const NodeView> nodes,
                                                   std::size_t waiting) = 0;
  [[nodiscard]] virtual LoadRule load_rule() const = 0;
};

/// Returns each policy's number, followed by its name.
[[nodiscard]] std::span<const std::string_view> policy_names();
/// Creates the policy with this name or number. Throws Error(kInvalidInput) if there is none.
[[nodiscard]] std::unique_ptr<Policy> make_policy(std::string_view name, std::uint64_t seed);

}  // namespace gradmill::coordinator
