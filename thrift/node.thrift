// The RPC interface that a compute node provides to coordinators.

include "common.thrift"

namespace cpp gradmill.wire

/** Identifies one task attempt. The job, round and shard alone determine the task's content. */
struct TaskId {
  1: string job_id,  // The job's ID at the coordinator.
  2: i32 round,      // The step of the job, such as a round, starting at 1.
  3: i32 shard,      // The zero-based index of the task in its step, such as a shard or a fit.
  4: i64 attempt     // Attempt ID, starting at 1. It changes each time the task is sent to a node.
}

/** How the node's simulated load, with load probability p, affects a task attempt. */
enum LoadRule {
  UNKNOWN = 0,
  DELAY = 1,            // Delay the task with probability p.
  REFUSE_OR_DELAY = 2,  // Refuse with probability p; otherwise DELAY, with an independent draw.
  NONE = 3              // No effect. The attempt resumes a task that this node accepted before.
}

/** What a task computes. */
enum Operation {
  UNKNOWN = 0,
  TRAIN_SHARD = 1,  // One shard's weight update for a round.
  FIT = 2,          // An ensemble member. Can yield and resume.
  FIT_ROUND = 10,   // One shard's part of a round of a fit.
  PREDICT = 3,      // Predictions for a batch of rows.
  EMBED = 5,        // Like PREDICT, but returns the embeddings of the model's backbone.
  STAGE = 7,        // A named function of `weights`, which is its request, and the attachments.
}

enum TaskState {
  UNKNOWN = 0,
  RUNNING = 1,    // The task was accepted and has not finished. Poll it with pollTask.
  DONE = 2,       // The task finished. The delta is inline or available from getBlob.
  REFUSED = 3,    // The attempt was refused because of simulated load.
  MISSING = 4,    // The node lacks input blobs. Upload them and resend the same attempt.
  BUSY = 5,       // The node has no free slot or memory, or is shutting down.
  FAILED = 6,     // The node cannot run the task; `message` gives the reason.
  CANCELLED = 7,  // The task was cancelled, or the node is shutting down.
  NOT_FOUND = 8,  // The node has no record of this attempt.
  DIVERGED = 9,   // The loss became infinite or NaN.
  YIELDED = 10    // A fit stopped early. The fields of DONE are set, and `delta` is a checkpoint.
}

/** An attachment that is a range of a larger blob, which the node may have produced itself. */
struct AttachmentOrigin {
  1: i32 attachment,  // Its zero-based index.
  2: common.BlobRef whole,
  3: i64 offset
}

/**
 * Starts a task attempt. The node responds as soon as the outcome is known, or with RUNNING after
 * `wait_ms`.
 */
struct RunTaskRequest {
  1: common.Fence fence,
  2: TaskId task,                    // Starting a different attempt on the same connection lets the
                                     // node discard the previous result.
  3: common.Digest job_digest,       // Digest of the job specification, which keys the random
                                     // number generators.
  4: optional common.TrainingConfig rule,  // For TRAIN_SHARD.
  15: string learner,                // For FIT and FIT_ROUND: its name and settings, as JSON.
  5: i32 rounds,                     // Total number of rounds in the job.
  6: common.BlobRef weights,         // The weights at the start of the round.
  7: common.BlobRef shard,           // The input rows.
  8: LoadRule load_rule,
  9: i32 wait_ms,                    // Maximum wait, at most 1000 ms.
  10: optional binary weights_data,  // The weights inline, if they are small and the node may not
                                     // have them.
  11: optional common.Rows batch,    // The rows for PREDICT, where `weights` refers to a model file
                                     // and `rule`, `rounds` and `shard` are ignored.
  12: Operation operation,           // What to compute.
  16: list<common.BlobRef> attachments,  // Further input blobs.
  17: string stage,                  // For STAGE: its name. `shard` is then ignored.
  18: bool embeds_for_training,      // For EMBED: images are not cropped.
  19: i32 fold,                      // For FIT and FIT_ROUND: the fold that is held out.
  20: i32 shard_index,               // For FIT_ROUND: the position of `shard` in its job.
  21: i32 slices,                    // For TRAIN_SHARD and FIT_ROUND: if positive, the result is a
                                     // payload with this many parts.
  22: list<AttachmentOrigin> origins,
  23: bool stores_payloads,          // The node may be asked to upload the payloads.
  13: optional common.BlobRef checkpoint,  // The checkpoint from which a fit resumes.
  14: optional binary checkpoint_data  // The checkpoint inline, if it is small.
}

struct PollTaskRequest {
  1: common.Fence fence,
  2: TaskId task,
  3: i32 wait_ms,  // Maximum wait, at most 1000 ms.
  4: bool should_yield  // Asks a fit to stop with a checkpoint. Other tasks ignore it.
}

/** A bulk result that only other tasks read. */
struct Payload {
  1: common.BlobRef blob,
  2: list<common.BlobRef> slices,  // If not empty, the consecutive ranges of `blob`.
  3: string md5,                   // In Base64, if the request has `stores_payloads`.
  4: optional binary data          // The bytes, if all payloads together have at most 64 KiB.
                                   // Otherwise use getBlob or transferBlobs.
}

struct TaskResponse {
  1: TaskId task,                  // Copied from the request.
  2: TaskState state,
  3: list<common.Digest> missing,  // If MISSING, the blobs that the node needs.
  4: common.Digest weights,        // If DONE, the digest of the starting weights.
  5: common.BlobRef delta,         // If DONE, the result, without a digest if it is inline. For
                                   // training, it is the new weights minus the old, in the same
                                   // layout. For an ensemble member, it is the trained parameters.
                                   // For prediction, it is the classes followed by the values,
                                   // encoded as in PredictRowsResponse.
  6: optional binary delta_data,   // If DONE, the result inline, when it is at most 1 MiB.
  7: double loss,                  // If DONE, the training loss summed over the last epoch, or the
                                   // mean over all steps scaled to one epoch.
  8: i32 epochs,                   // If DONE, the number of complete passes over the shard.
  9: double compute_seconds,       // If DONE, the computation time.
  10: double delay_seconds,        // If DONE, the delay caused by simulated load.
  11: string message,              // If FAILED, a one-line explanation.
  12: i64 seal,                    // If DONE, the 64-bit XXH3 checksum of the attempt and its whole
                                   // result, except for the timings. See src/job/result_seal.h.
  14: bool too_large,              // If FAILED, true when the node is healthy but the model exceeds
                                   // its size limit.
  15: double fraction,             // The completed fraction of a fit, from 0 to 1.
  16: list<common.EpochMetrics> curve,  // A fit's learning curve so far.
  17: optional common.TrainingLog training_log,
  18: list<Payload> payloads       // If DONE.
}

/** A request to an object store that needs no credentials. It is a secret. */
struct PresignedBlob {
  1: common.BlobRef blob,
  2: string url,
  3: list<string> headers,  // As "name: value".
  4: bool is_object_range   // The digest names a range of an object instead of hashing it.
}

/**
 * Starts to download missing inputs of an attempt, or to upload its payloads. This replaces the
 * connection's previous transfer. Without `blobs`, it polls that transfer instead.
 */
struct TransferRequest {
  1: common.Fence fence,
  2: TaskId task,
  3: bool is_upload,
  4: list<PresignedBlob> blobs,  // At most 256.
  5: i32 wait_ms                 // Maximum wait, at most 1000 ms.
}

struct TransferResponse {
  1: bool has_ended,
  2: string failure  // Why the node could not use the object store; empty on success.
}

struct CancelTaskRequest {
  1: common.Fence fence,
  2: TaskId task
}

struct CancelTaskResponse {
  1: TaskId task  // Copied from the request. The task has stopped or never started.
}

/** A liveness probe that the coordinator sends about once per second, independently of tasks. */
struct HeartbeatRequest {
  1: common.Fence fence
}

struct HeartbeatResponse {
  1: string incarnation,  // The same value as in the node's HelloResponse.
  2: i32 running,         // Number of tasks that occupy a slot.
  3: bool leaving,        // True if the node is shutting down and accepts no new tasks.
  4: i64 uptime_ms,       // Time since the node process started.
  6: double cpu_percent,  // Recent CPU use of the process; 100 is one core.
  7: i64 memory_bytes,    // Resident set size of the process.
  8: list<common.Digest> models  // Up to 64 loaded model files, most recently used first.
}

/** Replaces the node's fault injection settings. */
struct SetNodeFaultsRequest {
  1: common.FaultSettings faults
}

struct SetNodeFaultsResponse {
  1: bool enabled,            // True if the node was started with --enable-fault-injection.
  2: common.FaultState state  // Meaningful only if `enabled` is true.
}

struct GetNodeFaultsRequest {
}

struct GetNodeFaultsResponse {
  1: bool enabled,            // True if the node was started with --enable-fault-injection.
  2: common.FaultState state  // Meaningful only if `enabled` is true.
}

/**
 * Requests online predictions for a batch of rows. The call is read-only and runs concurrently with
 * tasks.
 */
struct PredictRowsRequest {
  1: common.Fence fence,
  2: common.Digest model,  // Digest of the model file.
  3: common.Rows rows
}

struct PredictRowsResponse {
  1: bool missing,           // True if the node lacks the model. Call putModel and retry.
  2: binary classes,         // One zero-based class index per row, as little-endian 16-bit
                             // integers. Empty for regression.
  3: binary values,          // Little-endian floats: 32-bit probabilities, or 64-bit predicted
                             // values for regression. Ensembles and models with an encoder return
                             // every class's probability; other classifiers return only that of the
                             // predicted class. A quiet NaN marks a row whose features are too
                             // large for the model.
  4: i64 compute_ns,         // Computation time in the kernel.
  5: i64 seal                // Combines the 64-bit XXH3 checksums of `classes` and `values`.
}

service NodeService {
  common.HelloResponse hello(1: common.HelloRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  HeartbeatResponse heartbeat(1: HeartbeatRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  TaskResponse runTask(1: RunTaskRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  TaskResponse pollTask(1: PollTaskRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  CancelTaskResponse cancelTask(1: CancelTaskRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  SetNodeFaultsResponse setFaults(1: SetNodeFaultsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  GetNodeFaultsResponse getFaults(1: GetNodeFaultsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  common.PutBlobResponse putBlob(1: common.PutBlobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.Unavailable unavailable, 4: common.NotFound missing,
              5: common.NotAllowed refused),
  common.GetBlobResponse getBlob(1: common.GetBlobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  TransferResponse transferBlobs(1: TransferRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  PredictRowsResponse predictRows(1: PredictRowsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.Unavailable unavailable, 4: common.NotFound missing,
              5: common.NotAllowed refused),
  // Uploads the values of Rows that exceed one call. The connection keeps them until they are used.
  common.PutBlobResponse putRows(1: common.PutBlobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.Unavailable unavailable, 4: common.NotFound missing,
              5: common.NotAllowed refused),
  common.PutBlobResponse putModel(1: common.PutBlobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.Unavailable unavailable, 4: common.NotFound missing,
              5: common.NotAllowed refused)
}
