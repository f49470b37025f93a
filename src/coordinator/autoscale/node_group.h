// What the autoscaler needs from a cluster manager.
#pragma once

#include <cstdint>

namespace gradmill::coordinator {

/// Identical nodes that a cluster manager starts and stops. The manager is the source of truth, so
/// a new leader finds the nodes of its predecessor. Not thread-safe.
class NodeGroup {
 public:
  virtual ~NodeGroup() = default;

  /// Returns the last known number of nodes, including those that have yet to start.
  [[nodiscard]] virtual std::uint32_t size() const = 0;
  /// Queries the manager. Throws an Error that names the cause and the remedy.
  virtual void refresh() = 0;
  /// Requests or releases nodes without waiting for them. Follows refresh() and throws like it,
  /// possibly after a partial change.
  virtual void resize(std::uint32_t nodes) = 0;
};

}  // namespace gradmill::coordinator
