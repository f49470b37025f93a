#include "coordinator/service/fault_relay.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <map>
#include <string>
#include <thread>
#include <utility>

#include "base/error.h"
#include "base/event_log.h"
#include "base/utc_time.h"

namespace gradmill::coordinator {
namespace {

std::string not_enabled(const std::string& who) {
  return who + " was not started with --enable-fault-injection";
}

void add_fault_state(const wire::FaultState& state, wire::FaultReport& report) {
  report.__set_faults(state.faults);
  report.__set_injected(state.injected);
}

/// Returns one address per process, preferring the address that receives its tasks.
std::vector<Address> addresses_of(const std::vector<NodeMember>& nodes) {
  std::vector<Address> addresses;
  std::map<std::string, std::size_t> known;  // By incarnation.
  for (const NodeMember& node : nodes) {
    const auto [process, is_new] = known.try_emplace(node.incarnation, addresses.size());
    if (is_new || node.incarnation.empty()) {
      addresses.push_back(node.address);
    } else if (node.state == NodeState::kAlive) {
      addresses[process->second] = node.address;
    }
  }
  return addresses;
}

// Logs the details that are withheld from clients.
void log_failure(const std::string& node, const std::exception& failure) noexcept {
  try {
    log_event({.level = LogLevel::kWarning,
               .event = "fault_call_failed",
               .fields = {{"node", node}},
               .message = failure.what()});
  } catch (...) {  // Logging is best effort when memory is exhausted.
  }
}

// The extra threads of one call, taken from a shared limit.
class Helpers {
 public:
  explicit Helpers(std::counting_semaphore<>& free) : free_(free) {}
  Helpers(const Helpers&) = delete;
  Helpers& operator=(const Helpers&) = delete;
  ~Helpers() {
    for (std::thread& thread : threads_) {
      thread.join();
    }
    free_.release(static_cast<std::ptrdiff_t>(threads_.size()));
  }

  // Runs `work` on a new thread. Returns false if none is available.
  bool start(const std::function<void()>& work) {
    if (!free_.try_acquire()) {
      return false;
    }
    try {
      threads_.emplace_back(work);
      return true;
    } catch (const std::exception&) {  // The existing threads do the work.
      free_.release();
      return false;
    }
  }

 private:
  std::counting_semaphore<>& free_;
  std::vector<std::thread> threads_;
};

}  // namespace

FaultRelay::FaultRelay(std::function<std::vector<NodeMember>()> members,
                       NodeLinkFactory make_link,
                       faults::FaultInjector* own)
    : members_(std::move(members)), make_link_(std::move(make_link)), own_(own) {}

std::vector<wire::FaultReport> FaultRelay::set(const FaultTarget& target,
                                               const FaultSettings& faults,
                                               const std::string& call) const {
  if (target.scope == FaultScope::kCoordinator) {
    check_coordinator_faults(faults);
    if (own_ != nullptr && !was_applied(call, "coordinator")) {
      static_cast<void>(own_->set(faults));
      mark_applied(call, "coordinator");
    }
    return {own_report()};
  }
  check_faults(faults);
  const std::vector<NodeMember> members = members_();
  std::vector<Address> nodes = addresses_of(members);
  if (target.scope == FaultScope::kNode) {
    if (std::none_of(members.begin(), members.end(), [&](const NodeMember& node) {
          return node.address == target.node;
        })) {
      throw Error(ErrorCode::kNotFound,
                  "no such node " + target.node.text() + "; see gradmill node list");
    }
    nodes = {target.node};
  }
  if (nodes.empty()) {
    throw Error(ErrorCode::kNotFound, "there are no nodes; see gradmill node list");
  }
  return relay(nodes, [&](NodeLink& link, const Address& node) {
    if (was_applied(call, node.text())) {
      return link.faults();
    }
    std::optional<wire::FaultState> state = link.set_faults(faults);
    mark_applied(call, node.text());
    return state;
  });
}

bool FaultRelay::was_applied(const std::string& call, const std::string& server) const {
  const std::lock_guard lock(calls_mutex_);
  return calls_.find(call + ' ' + server).has_value();
}

void FaultRelay::mark_applied(const std::string& call, const std::string& server) const {
  if (!call.empty()) {
    const std::lock_guard lock(calls_mutex_);
    calls_.add({call + ' ' + server, wall_now_ms()});
  }
}

std::vector<wire::FaultReport> FaultRelay::list() const {
  const std::uint64_t begun_before = listings_begun_;
  const std::vector<Address> nodes = addresses_of(members_());
  const std::lock_guard lock(listing_);
  if (last_listing_ <= begun_before) {
    const std::uint64_t listing = ++listings_begun_;
    listed_ = std::make_shared<const std::vector<wire::FaultReport>>(
        relay(nodes, [](NodeLink& link, const Address& /*node*/) { return link.faults(); }));
    last_listing_ = listing;
  }
  std::vector<wire::FaultReport> reports = *listed_;
  reports.push_back(own_report());
  return reports;
}

std::vector<wire::FaultReport> FaultRelay::relay(const std::vector<Address>& nodes,
                                                 const NodeCall& node_call) const {
  std::vector<wire::FaultReport> reports(nodes.size());
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t n = next++; n < nodes.size(); n = next++) {
      reports[n] = relay(nodes[n], node_call);
    }
  };
  {
    Helpers helpers(helpers_);
    for (std::size_t n = 1; n < nodes.size() && helpers.start(work); ++n) {
    }
    work();
  }
  return reports;
}

wire::FaultReport FaultRelay::relay(const Address& node, const NodeCall& node_call) const {
  wire::FaultReport report;
  report.server = node.text();
  try {
    const std::optional<wire::FaultState> state = node_call(*make_link_(node), node);
    if (state) {
      add_fault_state(*state, report);
    } else {
      report.reason = wire::FaultProblem::NOT_ENABLED;
      report.problem = not_enabled("node " + report.server);
    }
  } catch (const Error& error) {
    report.reason = wire::FaultProblem::UNREACHABLE;
    report.problem = error.what();
  } catch (const std::exception& error) {  // No exception may escape a helper thread.
    report.reason = wire::FaultProblem::UNREACHABLE;
    report.problem = "the coordinator cannot contact it: " + message_for_peers();
    log_failure(report.server, error);
  }
  return report;
}

wire::FaultReport FaultRelay::own_report() const {
  wire::FaultReport report;
  report.server = "coordinator";
  if (own_ != nullptr) {
    add_fault_state(own_->state(), report);
  } else {
    report.reason = wire::FaultProblem::NOT_ENABLED;
    report.problem = not_enabled("the coordinator");
  }
  return report;
}

}  // namespace gradmill::coordinator
