// Safety of membership: no work for nodes that are not well.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/core/scheduler/scheduler.h"
#include "simulation/dice.h"
#include "simulation/node.h"
#include "simulation/offer_monitor.h"
#include "simulation/plan.h"
#include "simulation/violation.h"

namespace gradmill::simulation {

/// Keeps books of its own on what the core was told of nodes since its start. Invariants:
/// live_node, one_name, members_durable, real_deaths.
class NodeMonitor {
 public:
  explicit NodeMonitor(const coordinator::FailureDetection& detection) : detection_(detection) {}

  void watched(coordinator::NodeId node) { nodes_[node]; }
  void heard(coordinator::NodeId node, const coordinator::Heartbeat& beat, TimePoint now);
  void gone(coordinator::NodeId node);
  void forgotten(coordinator::NodeId node) { nodes_[node].forgotten = true; }
  /// A client took the node out, by whichever of its names.
  void removed(coordinator::NodeId node);
  /// The node was stored as taken out, while `incarnation` was its process.
  void removed(coordinator::NodeId node, const std::string& incarnation);
  /// The node has not answered, but was stored with this process, or that has announced itself.
  void named(coordinator::NodeId node, const std::string& incarnation);
  /// A client asked for it by this name.
  void wanted(coordinator::NodeId node) { nodes_[node].wanted = true; }
  /// It is back by this name.
  void readmitted(coordinator::NodeId node);

  void offered(coordinator::NodeId node, TimePoint now) const;
  /// The node gets a task: no other member is the same process and gets tasks, too.
  static void check_names(const coordinator::NodeRegistry& known, coordinator::NodeId node);
  void after_event(OfferMonitor& offers, TimePoint now) const;
  /// The core has heard the node: one that is forgotten stays so.
  static void check_heard(const coordinator::Node& node);
  /// The core knows what is durable, and nothing else is to become so.
  static void check_members(const coordinator::NodeRegistry& known,
                            const std::vector<coordinator::StoredNode>& stored);
  /// `node` gives a node of the core. What the core takes for deaths of a shard were some.
  template <class NodeOf>
  static void check_deaths(const coordinator::Scheduler& scheduler, const NodeOf& node);
  /// The job has ended. If it failed for its poison, that has ended processes of several nodes.
  static void check_poison(const coordinator::Job& job,
                           const JobPlan& plan,
                           const std::vector<std::unique_ptr<Node>>& nodes);

 private:
  struct Book {
    std::optional<TimePoint> heard_at;  ///< None also: nobody listens there.
    std::string incarnation;
    std::string named;  // Its process until it answers.
    bool leaving = false;
    bool removed = false;
    bool wanted = false;  ///< Since its process was taken out.
    bool forgotten = false;
    bool fits = true;  ///< Its kernel is ours.
  };
  coordinator::FailureDetection detection_;
  std::map<coordinator::NodeId, Book> nodes_;
  std::set<std::string> removed_;  // Processes, by incarnation.
};

template <class NodeOf>
void NodeMonitor::check_deaths(const coordinator::Scheduler& scheduler, const NodeOf& node) {
  const auto check = [&](const coordinator::Job& job, std::uint32_t shard) {
    const std::vector<coordinator::NodeId>& died = job.round->task(shard).died_on;
    for (const coordinator::NodeId one : died) {
      if (std::count(died.begin(), died.end(), one) >
          node(one).deaths(job.round->id(job.id, shard, 0))) {
        throw Violation("real_deaths",
                        "shard " + std::to_string(shard) + " of " + job.id +
                            " is blamed for a death that was none, or not of it");
      }
    }
  };
  for (const std::string& id : scheduler.jobs().live()) {
    const coordinator::Job& job = *scheduler.find(id);
    for (std::uint32_t shard = job.round ? job.round->first() : 0;
         job.round && shard < job.round->size();
         ++shard) {
      check(job, shard);
    }
  }
}

}  // namespace gradmill::simulation
