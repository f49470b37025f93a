// Runs a measured job through the real scheduler and job kinds, in simulated time.
#pragma once

#include "coordinator/scheduler/scheduler.h"
#include "measured_job.h"
#include "resources.h"

namespace gradmill::bench {

/// A simulated cluster. Each node has a machine with 32 GiB, and default caches.
struct ClusterModel {
  std::uint32_t nodes = 1;
  std::uint32_t slots = 1;  ///< Of each node.
  std::size_t coordinator_cores = 1;
  double round_trip_seconds = 0;
  double link_seconds_per_byte = 0;  ///< Of the coordinator and of each node.
  /// Of an S3 store, which spreads 4 MiB chunks of objects over them. 0 is a directory store.
  std::size_t store_servers = 0;
  double store_link_seconds_per_byte = 0;
  double store_request_seconds = 0;     ///< The latency of each request to S3.
  double receive_seconds_per_byte = 0;  ///< The CPU time to copy, verify and cache a blob.
  double commit_seconds = 0;
  double store_seconds_per_byte = 0;
};

/// What a replay has found.
struct ReplayResult {
  std::string parameters_sha256{};  ///< Empty until the job has succeeded.
  SharedBytes model{};
  std::uint64_t tasks = 0;
  double seconds = 0;                   ///< From submission to model.
  double preparation_seconds = 0;       ///< Until the first fit starts.
  double coordinator_seconds = 0;       ///< Its CPU time.
  double compute_seconds = 0;           ///< Slot time of the finished attempts.
  double transfer_seconds = 0;          ///< The same, for their inputs and outputs.
  std::uint64_t bytes = 0;              ///< On the whole network.
  std::uint64_t coordinator_bytes = 0;  ///< Sent or received by the coordinator.
  double shard_copies = 0;              ///< How often the average shard was sent to a node.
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
    Network::Machine machine = 0;
    std::map<BlobRef, std::vector<World::Event>> arriving{};  // With those who wait for each.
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
  void perform(const coordinator::Compute& action);
  void perform(const coordinator::Save& save);
  void perform(const coordinator::Finalize& finalize);
  void perform(const coordinator::JobEnded& ended);
  void perform(const auto& /*action without a cost*/) {}

  // The transfers follow coordinator::TaskTransfers.
  [[nodiscard]] Activity wait(double seconds);
  [[nodiscard]] Activity send(Network::Machine from, Network::Machine to, std::uint64_t bytes);
  /// A request for the range `offset` and `bytes` of an object.
  [[nodiscard]] Activity request(Network::Machine client,
                                 bool is_upload,
                                 const BlobRef& object,
                                 std::uint64_t offset,
                                 std::uint64_t bytes);
  /// Returns `transfer`, unless another slot of the node has started one for the same blob.
  [[nodiscard]] Activity once(Node& node, const BlobRef& blob, Activity transfer);
  [[nodiscard]] Activity send_inputs(Node& node, const TaskInput& input);
  [[nodiscard]] Activity collect_result(Node& node, TaskResult& result);
  [[nodiscard]] bool has_s3() const { return cluster_.store_servers > 0; }
  /// Loads a blob on the coordinator, and adds a request to `requests_` if it is not cached there.
  [[nodiscard]] Blob load(const BlobRef& ref);
  /// Runs `work` now, and calls `done` after its requests and its CPU time.
  void compute(const std::function<void()>& work, const World::Event& done);

  void run_task(const TaskId& id);
  void return_output(const TaskId& id);
  void end_attempt(const TaskId& id, const coordinator::AttemptOutcome& outcome);
  /// Commits the records that are waiting, like the journal.
  void save_batch();
  /// Adds the writing of a blob to `requests_`, unless this replay has stored it.
  void store(const Blob& blob);
  [[nodiscard]] Activity write(const BlobRef& blob);

  MeasuredJob& job_;
  const ClusterModel cluster_;
  const BlobLoader load_;
  World world_{1, false};
  const TimePoint submitted_at_ = world_.now();
  Resource cores_{world_, cluster_.coordinator_cores};
  Network network_{world_};
  const Network::Machine coordinator_ = network_.add_machine(cluster_.link_seconds_per_byte);
  std::vector<Network::Machine> store_servers_;
  Resource disk_{world_, 1};
  coordinator::Scheduler scheduler_;
  std::optional<TimePoint> wakeup_;
  std::map<coordinator::NodeId, Node> nodes_;
  std::map<TaskId, Attempt> attempts_;
  std::set<BlobRef> stored_;
  std::set<BlobRef> on_coordinator_;
  std::vector<Activity> requests_;  // Of the current computation or commit.
  std::vector<std::pair<std::uint64_t, Activity>>
      unsaved_;  // Tickets, and the writes of their blobs.
  bool is_saving_ = false;
  std::set<BlobRef> shards_;
  std::size_t shard_transfers_ = 0;
  ReplayResult result_;
};

}  // namespace gradmill::bench
