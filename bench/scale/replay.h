// Runs a measured job through the real scheduler and job kinds, in simulated time.
#pragma once

#include "coordinator/scheduler/scheduler.h"
#include "measured_job.h"
#include "resources.h"

namespace gradmill::bench {

/// A simulated cluster. Each node has a machine with 32 GiB, and default caches. All traffic passes
/// the coordinator's full-duplex link, so the nodes' links of the same speed never limit it.
struct ClusterModel {
  std::uint32_t nodes = 1;
  std::uint32_t slots = 1;  ///< Of each node.
  std::size_t coordinator_cores = 1;
  double round_trip_seconds = 0;
  double link_seconds_per_byte = 0;
  double receive_seconds_per_byte = 0;  ///< The CPU time to copy, verify and cache a blob.
  double commit_seconds = 0;
  double store_seconds_per_byte = 0;
};

/// What a replay has found.
struct ReplayResult {
  std::string parameters_sha256{};  ///< Empty until the job has succeeded.
  SharedBytes model{};
  std::uint64_t tasks = 0;
  double seconds = 0;              ///< From submission to model.
  double preparation_seconds = 0;  ///< Until the first fit starts.
  double coordinator_seconds = 0;  ///< Its CPU time.
  double compute_seconds = 0;      ///< Slot time of the finished attempts.
  double transfer_seconds = 0;     ///< The same, for their inputs and outputs.
  std::uint64_t sent_bytes = 0;    ///< By the coordinator.
  std::uint64_t shard_bytes = 0;   ///< The part of `sent_bytes` that is training shards.
  std::uint64_t received_bytes = 0;
};

/// Tasks and computations really run, and take their CPU time in the simulation. Nothing fails, and
/// a fit that is one task finishes instead of yielding. A shard that moves to another node is
/// decoded again, but its ml::ShardMemo moves for free, which flatters trees on several nodes.
class Replay {
 public:
  /// Submits `job`, which must outlive the replay.
  Replay(MeasuredJob& job, const ClusterModel& cluster);

  /// Simulates a few milliseconds. Throws if the job fails.
  void advance() { world_.run_for(std::chrono::milliseconds(10)); }
  [[nodiscard]] bool has_ended() const { return !result_.parameters_sha256.empty(); }
  [[nodiscard]] const ReplayResult& result() const { return result_; }

 private:
  struct Node {
    CacheModel blobs{std::uint64_t{8} << 30U};
    CacheModel decoded_shards{std::uint64_t{8} << 30U};
  };
  struct Attempt {
    coordinator::StartAttempt start;
    MeasuredTask task;
    TimePoint started_at;
    bool has_inputs = false;
    bool is_cancelled = false;
  };

  void handle(const std::function<coordinator::Actions(TimePoint)>& event);
  void perform(const coordinator::WatchNode& watch);
  void perform(const coordinator::StartAttempt& start);
  void perform(const coordinator::CancelAttempt& cancel);
  void perform(const coordinator::Compute& compute);
  void perform(const coordinator::Save& save);
  void perform(const coordinator::Finalize& finalize);
  void perform(const coordinator::JobEnded& ended);
  void perform(const auto& /*action without a cost*/) {}

  void run_task(const TaskId& id);
  void return_output(const TaskId& id);
  void end_attempt(const TaskId& id, const coordinator::AttemptOutcome& outcome);
  /// Adds a blob to the next write, unless this replay has stored it.
  void store(const Blob& blob);
  /// Calls `done` when the blobs since the previous write are durable.
  void write(World::Event done);

  MeasuredJob& job_;
  const ClusterModel cluster_;
  const BlobLoader load_;
  World world_{1, false};
  const TimePoint submitted_at_ = world_.now();
  Resource cores_{world_, cluster_.coordinator_cores};
  Resource outbound_{world_, 1};
  Resource inbound_{world_, 1};
  Resource disk_{world_, 1};
  coordinator::Scheduler scheduler_;
  std::optional<TimePoint> wakeup_;
  std::map<coordinator::NodeId, Node> nodes_;
  std::map<TaskId, Attempt> attempts_;
  std::set<BlobRef> stored_;
  double unwritten_bytes_ = 0;
  ReplayResult result_;
};

}  // namespace gradmill::bench
