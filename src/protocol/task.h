// The messages between the coordinator and compute nodes.
#pragma once

#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/signed_request.h"
#include "base/time.h"
#include "ml/ensemble/fit_progress.h"
#include "ml/ensemble/learner.h"
#include "ml/training_config.h"
#include "protocol/payload.h"
#include "protocol/prediction.h"

namespace gradmill {

/// Identifies a task within its job. In explicit rounds it is {round, shard}. A whole fit is {1,
/// fit}, a batch {1, sequence number}, and a workflow numbers its steps and their tasks.
struct TaskKey {
  std::uint32_t step = 0;   ///< One-based; 0 for a task that precedes all others.
  std::uint32_t index = 0;  ///< Zero-based.

  friend auto operator<=>(const TaskKey&, const TaskKey&) = default;
};

/// Identifies one attempt at a task.
struct TaskId {
  std::string job;
  std::uint32_t step = 0;  ///< See TaskKey.
  std::uint32_t index = 0;
  std::uint64_t attempt = 0;  ///< Positive; not reused for this task after a pause or a restart.

  [[nodiscard]] TaskKey key() const { return {step, index}; }
  friend auto operator<=>(const TaskId&, const TaskId&) = default;
};

enum class Operation {
  kTrainShard,  ///< Computes one shard's weight update for a round.
  kFit,         ///< Trains an ensemble member. Resumable.
  kFitRound,    ///< One shard's part of a round of a fit; see ml/ensemble/fit_in_rounds.h.
  kPredict,     ///< Predicts a batch of rows; the output is packed() predictions.
  kEmbed,       ///< Like kPredict, but with the embeddings of the model's backbone.
  kStage,       ///< Runs a named function of `weights` and the attachments; see job/stage.h.
};

/// The most TaskInput::slices.
inline constexpr std::uint32_t kSlicesMax = 16;

/// The input of a task. Together with the task's key, it determines the output. A blob without
/// bytes is fetched by its digest when it is needed. Cheap to copy.
struct TaskInput {
  Operation operation = Operation::kTrainShard;
  std::shared_ptr<const ml::TrainingConfig> rule{};  ///< For kTrainShard.
  ml::LearnerPtr learner{};                          ///< For kFit and kFitRound.
  std::uint32_t rounds = 1;  ///< The job's total, for the learning rate schedule.
  /// The starting weights; for kFit an ml::FitRequest, and for kPredict the model file.
  Blob weights{};
  BlobRef shard{};                   ///< Not needed by nodes for kPredict, which uses `batch`.
  std::optional<Blob> checkpoint{};  ///< Where a fit resumes.
  std::optional<RawRows> batch{};    ///< The rows for kPredict: a view into `batch_owner`.
  SharedBytes batch_owner{};
  /// Further inputs: those of a stage or a round, or else the EnsemblePlan::cell_sums of a fit that
  /// has cross inputs. A node receives only those that it has not cached.
  std::vector<Blob> attachments{};
  std::string stage{};  ///< For kStage.
  /// Makes kEmbed use ImageFit::kWhole, and fail if memory runs out.
  bool embeds_for_training = false;
  std::uint32_t fold = 0;         ///< For kFit and kFitRound: the ml::FitSpec::fold.
  std::uint32_t shard_index = 0;  ///< For kFitRound.
  /// For kTrainShard and kFitRound: if positive, the result is a payload with this many parts. A
  /// fit's message has as many; all but the first are the last attachments.
  std::uint32_t slices = 0;

  [[nodiscard]] bool is_inference() const {
    return operation == Operation::kPredict || operation == Operation::kEmbed;
  }
  [[nodiscard]] bool has_shard() const { return !is_inference() && operation != Operation::kStage; }
  [[nodiscard]] bool is_resumable() const { return operation == Operation::kFit; }
};

/// How a node's simulated load, with probability p, affects an attempt.
enum class LoadRule {
  kDelay,          ///< Delay it with probability p.
  kRefuseOrDelay,  ///< Refuse it with probability p; otherwise kDelay, with an independent draw.
  kNone,           ///< No effect: the attempt continues a task that this node has already accepted.
};

/// Asks a node to run one attempt.
struct TaskRequest {
  TaskId id;
  Digest job_digest{};  ///< Keys the draws of the simulated load.
  LoadRule load_rule = LoadRule::kDelay;
  TaskInput input{};
  bool stores_payloads = false;  ///< The node may be asked to upload them, so it sets Payload::md5.
};

/// The state of an attempt on a node; see thrift/node.thrift.
enum class TaskState {
  kRunning,
  kDone,
  kRefused,
  kMissing,
  kBusy,
  kFailed,
  kCancelled,
  kNotFound,
  kDiverged,
  kYielded,
};

/// Weights and outputs up to this size travel inside task calls; larger ones travel as blobs.
inline constexpr std::uint64_t kInlineBytesMax = std::uint64_t{1} << 20U;

/// What an attempt produced.
struct TaskResult {
  /// The task's output, or its checkpoint if it yielded. The size is always set. The digest is zero
  /// until it is needed, because hashing would slow down short rounds.
  Blob output{};
  double loss = 0;  ///< See ml::TrainingResult.
  std::uint32_t epochs = 0;
  double compute_seconds = 0;
  double delay_seconds = 0;    ///< Caused by simulated load.
  ml::FitProgress progress{};  ///< Fits only.
  std::vector<Payload> payloads{};
};

/// A node's response about an attempt.
struct TaskResponse {
  TaskId task;
  TaskState state = TaskState::kNotFound;
  std::vector<Digest> missing{};  ///< For kMissing: the blobs to upload.
  Digest weights{};  ///< For kDone and kYielded: echoes the digest of the input weights.
  /// For kDone and kYielded; for kRunning, only `progress`. An output above kInlineBytesMax arrives
  /// with a digest instead of bytes.
  TaskResult result{};
  std::uint64_t seal = 0;  ///< For kDone and kYielded: see job::seal_of().
  std::string message{};   ///< For kFailed: the reason.
  bool too_large = false;  ///< For kFailed: the node is healthy, but too small for this job.
};

/// A blob that a node gets from an object store, or puts there.
struct PresignedBlob {
  BlobRef ref;
  SignedRequest request;
  bool is_object_range = false;  ///< See object_range(). Its ETag protects it instead of a digest.
};

/// Asks a node to download inputs into its cache, or to upload payloads of an attempt.
struct TransferRequest {
  TaskId task{};
  bool is_upload = false;
  std::vector<PresignedBlob> blobs{};  ///< If empty, asks about the connection's last transfer.
};

/// The most blobs in a TransferRequest.
inline constexpr std::size_t kTransferBlobsMax = 256;

struct TransferResponse {
  bool has_ended = false;
  std::string failure{};  ///< Why the object store could not be used, or empty.
};

/// A fencing token. Nodes reject requests from earlier epochs of their cluster.
struct Fence {
  std::string coordinator;  ///< The cluster's random id.
  std::uint64_t epoch = 0;  ///< Increases whenever a coordinator becomes the leader.
};

/// How a node describes itself on each new connection.
struct NodeHello {
  std::string incarnation;      ///< A random id of the process.
  std::string kernel_id;        ///< Kernels with equal ids give bit-identical results.
  std::uint32_t slots = 1;      ///< The number of tasks that it runs at once.
  double load_probability = 0;  ///< For display only.
  std::string name{};           ///< From --name; may be empty and need not be unique.
  /// Nodes with equal runtimes give identical embeddings. Empty without pretrained support.
  std::string runtime{};
  std::string finetune_runtime{};              ///< See model::finetune_runtime().
  std::vector<std::string> sandbox_missing{};  ///< See model::missing_sandbox_mechanisms().
};

/// The maximum number of loaded models that a node reports.
inline constexpr std::size_t kReportedModelsMax = 64;

/// The resource use of a node's process.
struct NodeUsage {
  double cpu_percent = 0;          ///< Over about the last second; 100 is one core.
  std::uint64_t memory_bytes = 0;  ///< The resident set size.
  std::vector<Digest> models{};    ///< Its loaded model files, most recently used first.
};

/// A node's response to a heartbeat.
struct Heartbeat {
  NodeHello hello;
  bool leaving = false;  ///< The node is shutting down and accepts no new tasks.
  std::chrono::milliseconds uptime{0};
  Duration took{};  ///< The round-trip time.
  NodeUsage usage{};
};

}  // namespace gradmill
