// Relays clients' fault injection requests to the nodes and to the coordinator itself.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <semaphore>
#include <vector>

#include "base/address.h"
#include "coordinator/ports/node_link.h"
#include "coordinator/service/recent_calls.h"
#include "net/faults/fault_injector.h"
#include "protocol/fault_settings.h"
#include "protocol/node_status.h"

namespace gradmill::wire {
class FaultReport;
}

namespace gradmill::coordinator {

/// Uses its own connections, separate from tasks and heartbeats. An unresponsive node takes
/// seconds, so nodes are called in parallel, on up to kHelpersMax extra threads in total.
/// Thread-safe.
class FaultRelay {
 public:
  static constexpr std::ptrdiff_t kHelpersMax = 15;

  /// `members` lists the nodes; one process may have several addresses. `own` is the coordinator's
  /// injector, or null, and must outlive the relay.
  FaultRelay(std::function<std::vector<NodeMember>()> members,
             NodeLinkFactory make_link,
             faults::FaultInjector* own);

  /// Replaces the targets' faults and returns a report per target. Throws Error(kInvalidInput), or
  /// Error(kNotFound) if no node matches. A retry with the idempotency key `call` changes only the
  /// targets that were not reached before.
  [[nodiscard]] std::vector<wire::FaultReport> set(const FaultTarget& target,
                                                   const FaultSettings& faults,
                                                   const std::string& call = {}) const;
  /// Reports the faults of all nodes, then those of the coordinator. A listing connects to every
  /// node, so calls that arrive during one listing share the next.
  [[nodiscard]] std::vector<wire::FaultReport> list() const;

 private:
  using NodeCall = std::function<std::optional<wire::FaultState>(NodeLink&, const Address&)>;

  [[nodiscard]] std::vector<wire::FaultReport> relay(const std::vector<Address>& nodes,
                                                     const NodeCall& node_call) const;
  [[nodiscard]] wire::FaultReport relay(const Address& node, const NodeCall& node_call) const;
  [[nodiscard]] bool was_applied(const std::string& call, const std::string& server) const;
  void mark_applied(const std::string& call, const std::string& server) const;
  [[nodiscard]] wire::FaultReport own_report() const;

  const std::function<std::vector<NodeMember>()> members_;
  const NodeLinkFactory make_link_;
  faults::FaultInjector* const own_;
  mutable std::counting_semaphore<> helpers_{kHelpersMax};
  mutable std::mutex calls_mutex_;  // A leaf lock that guards calls_.
  mutable RecentCalls calls_;

  mutable std::atomic<std::uint64_t> listings_begun_ = 0;
  mutable std::mutex listing_;  // Held during a listing; guards the members below.
  mutable std::uint64_t last_listing_ = 0;
  mutable std::shared_ptr<const std::vector<wire::FaultReport>> listed_;
};

}  // namespace gradmill::coordinator
