// A simulated coordinator process: the real scheduler and job kinds, with simulated I/O.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "coordinator/scheduler/scheduler.h"
#include "simulation/node.h"

namespace gradmill::simulation {

class Cluster;

/// Performs the scheduler's actions. Events refer to it, so it must outlive its simulated process.
class Coordinator {
 public:
  using Input = std::function<coordinator::Actions(coordinator::Scheduler&, TimePoint)>;

  /// Takes over the store with a new epoch, and restores its state.
  explicit Coordinator(Cluster& cluster);

  [[nodiscard]] const coordinator::Scheduler& scheduler() const { return scheduler_; }
  /// Returns the real time that was spent in the scheduler.
  [[nodiscard]] Duration scheduler_time() const { return scheduler_time_; }

  /// Delivers an event to the scheduler after `delay`, unless the process has died by then.
  void post(Duration delay, Input input);
  void kill() { alive_ = false; }
  /// Suspends the process, like SIGSTOP.
  void freeze(Duration duration);

 private:
  /// The connection to a member. Each direction delivers in order.
  struct Link {
    Node* node = nullptr;
    bool watched = true;
    std::set<TaskId> calls{};
    TimePoint last_request{};
    TimePoint last_response{};
    std::uint64_t heartbeats = 0;  // Those that were answered or have timed out.
  };

  void at(TimePoint time, World::Event event);
  void handle(const Input& input);
  TimePoint arrival(const Link& link, TimePoint& previous);
  void send(coordinator::NodeId id, std::function<void(Node&)> request);
  void respond(coordinator::NodeId id, World::Event response);
  void send_heartbeat(coordinator::NodeId id);
  void report(coordinator::NodeId id,
              const TaskId& task,
              const std::optional<coordinator::AttemptOutcome>& outcome);
  void flush();
  /// Gives the blobs of a commit that nodes have uploaded their bytes. They must still exist.
  void record_objects(job::Commit& commit);
  /// Also knows the objects that nodes have uploaded, while they are pinned.
  [[nodiscard]] Blob load(const BlobRef& ref) const;
  [[nodiscard]] BlobLoader loader() const { return std::bind_front(&Coordinator::load, this); }
  /// Calls `done` when a node's transfer has ended, with whether it succeeded.
  void transfer(const Node& node, const std::function<void(bool)>& done);
  void send_task(coordinator::StartAttempt start);
  /// Has the node upload the payloads of an outcome, and then reports it.
  void collect(coordinator::NodeId id, const TaskId& task, coordinator::AttemptOutcome outcome);

  void perform(coordinator::StartAttempt start);
  void perform(const coordinator::YieldAttempt& yield);
  void perform(const coordinator::CancelAttempt& cancel);
  void perform(const coordinator::AbortCalls& abort);
  void perform(const coordinator::Compute& compute);
  void perform(const coordinator::Save& save);
  void perform(const coordinator::WatchNode& watch);
  void perform(const coordinator::UnwatchNode& unwatch);
  void perform(const coordinator::Finalize& finalize);
  void perform(const coordinator::JobEnded& ended);
  void perform(const coordinator::Note& note);
  // Computations finish regardless, so that the scheduler has to ignore their late results.
  void perform(const coordinator::StopComputations& /*stop*/) {}
  void perform(const coordinator::NodeChanged& /*change*/) {}

  Cluster& cluster_;
  World& world_;
  coordinator::Scheduler scheduler_;
  std::map<coordinator::JobNumber, double> shown_fractions_;
  bool alive_ = true;
  TimePoint frozen_until_{};
  std::optional<TimePoint> wakeup_;
  std::map<coordinator::NodeId, Link> links_;
  std::vector<coordinator::Save> unsaved_;
  std::map<BlobRef, std::weak_ptr<Blob>> loose_objects_;
  std::set<TaskId> downloading_;  // Unless they were cancelled.
  Duration scheduler_time_{};
};

}  // namespace gradmill::simulation
