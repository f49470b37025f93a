// Faults that clients have nodes, or the coordinator itself, inject.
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
#include "faults/fault_injector.h"
#include "protocol/fault_settings.h"
#include "protocol/node_status.h"

namespace gradmill::wire {
class FaultReport;
}

namespace gradmill::coordinator {

/// Passes on what clients say of faults: they never call nodes. Each call uses connections of its
/// own, apart from work and heartbeats. Thread-safe.
///
/// Nodes are asked many at a time, since one that does not answer takes seconds: by the thread of
/// the call, and by kHelpersMax more, which all calls share.
class FaultRelay {
 public:
  static constexpr std::ptrdiff_t kHelpersMax = 15;

  /// `members` returns the nodes in order of arrival, which may be processes with several names;
  /// `own` injects the coordinator's faults and must outlive this, null: it has none.
  FaultRelay(std::function<std::vector<NodeMember>()> members,
             NodeLinkFactory make_link,
             faults::FaultInjector* own);

  /// Replaces the faults of those meant; a report of each says whether it did so. Throws
  /// Error(kInvalidInput), and Error(kNotFound) if there is no such node, or none at all. A `call`
  /// that comes again changes only those that it has not reached before.
  [[nodiscard]] std::vector<wire::FaultReport> set(const FaultTarget& target,
                                                   const FaultSettings& faults,
                                                   const std::string& call = {}) const;
  /// Of all nodes, then of the coordinator. Changes nothing, so whoever may look may ask.
  /// Calls that come while the nodes are being asked share the next answer, since each asking costs
  /// a connection to every node.
  [[nodiscard]] std::vector<wire::FaultReport> list() const;

 private:
  using Ask = std::function<std::optional<wire::FaultState>(NodeLink&, const Address&)>;

  [[nodiscard]] std::vector<wire::FaultReport> ask(const std::vector<Address>& nodes,
                                                   const Ask& question) const;
  [[nodiscard]] wire::FaultReport ask(const Address& node, const Ask& question) const;
  [[nodiscard]] bool is_made(const std::string& call, const std::string& server) const;
  void count_as_made(const std::string& call, const std::string& server) const;
  [[nodiscard]] wire::FaultReport own_report() const;

  const std::function<std::vector<NodeMember>()> members_;
  const NodeLinkFactory make_link_;
  faults::FaultInjector* const own_;
  mutable std::counting_semaphore<> helpers_{kHelpersMax};
  mutable std::mutex calls_mutex_;  // a leaf; guards the one below
  mutable RecentCalls calls_;

  mutable std::atomic<std::uint64_t> listings_begun_ = 0;
  mutable std::mutex listing_;  // held while the nodes are asked; guards the two below
  mutable std::uint64_t last_listing_ = 0;
  mutable std::shared_ptr<const std::vector<wire::FaultReport>> listed_;
};

}  // namespace gradmill::coordinator
