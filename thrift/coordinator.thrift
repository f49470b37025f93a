// The RPC interface that the coordinator provides to clients.

include "common.thrift"
include "files.thrift"

namespace cpp gradmill.wire

/** The stored file that a prediction job writes when it succeeds. */
struct StoredOutput {
  1: string name,               // Ends in .csv, .parquet or .npy. The job adds one version.
  2: i32 top,                   // Lists this many most probable classes; 0 lists none.
  3: optional double interval,  // Adds prediction intervals with this coverage, such as 0.9.
  4: string threshold           // Overrides the decision threshold: P, or LABEL=P.
}

/** Describes a job to people. It does not affect the job's result. */
struct RunInfo {
  1: string name,        // At most 100 bytes. If it is empty at submission, one is chosen.
  2: list<string> tags,  // Up to 20 distinct tags of at most 50 bytes, without commas.
  3: string note,        // At most 2000 bytes.
  4: string data,        // The name of the training data; empty for data in memory.
  5: map<string, string> options  // The training options that the user set. Long ones are cut.
}

struct SubmitJobRequest {
  1: string job_id,         // Chosen by the client. Resubmitting an ID refers to the existing job.
  2: string specification (format = "json"),  // The job's input blobs and its plan.
  3: string model,          // For training, the name under which to register the result; empty
                            // skips registration. For prediction, the model reference that the user
                            // requested, if any.
  4: i32 priority,          // From -100 to 100. Free slots go to jobs with a higher priority first.
  5: i32 weight,            // Fair-share weight, from 1 to 1000. Slot time is divided in proportion
                            // to it.
  7: list<files.FileRef> inputs,  // The first 1000 stored files that the data came from. They
                                  // become the model's lineage and do not affect the result.
  9: optional common.BlobRef more_inputs,  // All further files, as lines of store:NAME@VERSION.
  10: optional StoredOutput output,
  11: RunInfo run,
  12: bool has_default_name,  // True if `model` was derived from the data. If that model has
                              // another target, the result is then registered as MODEL-TARGET.
  6: common.CallId call_id,  // Idempotency key. A retry does not rerun the job, even if the job has
                            // since been deleted.
  8: list<string> nodes           // Names or addresses of the nodes that may do the work. Empty
                                  // allows all nodes.
}

/** Confirms that the job is stored durably, or lists blobs that must be uploaded first. */
struct SubmitJobResponse {
  1: string job_id,               // Copied from the request.
  3: bool uploading,              // True if another client is uploading some of the missing blobs.
                                  // Resubmit shortly instead of uploading them too.
  2: list<common.Digest> missing  // Blobs to upload before resubmitting; the list may be partial.
                                  // If it is not empty, the job was not submitted.
}

enum JobState {
  UNKNOWN = 0, PENDING = 1, RUNNING = 2, RECOVERING = 3, PAUSED = 4, SUCCEEDED = 5, FAILED = 6,
  CANCELLED = 7
}

/**
 * Long-polls a job's status. The call returns when the job has changed since `revision`, or after
 * `wait_ms`. To batch short rounds into one response, it waits at least `gather_ms`, unless the job
 * has ended or `revision` is 0.
 */
struct FollowJobRequest {
  1: string job_id,
  2: i64 revision,      // The revision from the previous response, or 0 on the first call.
  3: i32 wait_ms,       // Maximum wait, at most 1000 ms. Like every long poll, the call returns
                        // immediately if too many calls are waiting; poll again in that case.
  4: i32 rounds_known,  // Only rounds after this round are reported.
  5: bool with_tasks,   // Include the timing of each task.
  6: i32 gather_ms      // Minimum wait, at most `wait_ms`.
}

/** The timing and loss of one task in a finished round. */
struct TaskReport {
  1: i32 shard,        // Shard number, starting at 1.
  2: string node,      // The node's address, as host:port.
  3: double transfer,  // Seconds spent in RPCs, excluding computation and simulated load.
  4: double compute,   // Seconds spent training on the node.
  5: double wait,      // Seconds from the start of the round to the accepted attempt, plus the
                       // simulated load delay.
  6: i32 epochs,       // Number of complete passes over the shard. For a fit, the kept epoch.
  7: double loss,      // Training loss summed over the last epoch, or the mean over all steps
                       // scaled to one epoch.
  8: i32 attempts,     // Number of attempts at this task, across all nodes.
  9: list<common.EpochMetrics> curve,  // The learning curve, if the task is a fit.
  10: optional i32 candidate,  // The configuration of an ensemble's fit, starting at 1.
  11: optional i32 fold,       // Its cross-validation fold, starting at 1.
  12: optional common.TrainingLog training_log  // Set for the fit of an image network.
}

/** The progress of an ensemble member. */
struct FitStatus {
  1: i32 fit,                         // Fit number, starting at 1.
  2: string node,                     // The address of the fit's node, as host:port.
  3: double fraction,                 // The completed fraction, from 0 to 1.
  4: list<common.EpochMetrics> curve, // The learning curve. Holds only the latest point unless the
                                      // job's details or tasks were requested.
  5: optional common.TrainingLog training_log  // Set for an image network, with the whole curve.
}

/** Describes a round that has finished and is stored durably. */
struct RoundReport {
  1: i32 round,                         // Round number, starting at 1.
  2: optional double validation_error,  // Misclassification rate, or RMSE for regression. Unset if
                                        // the round was not validated.
  3: double seconds,                    // Time from the first task attempt to the end of the round.
  4: double aggregate,                  // Seconds spent aggregating deltas.
  5: double validate,                   // Seconds spent on validation.
  6: list<TaskReport> tasks,            // Task reports in shard order, if requested. Truncated to
                                        // fit the response size limit.
  8: optional double score,             // The job's metric. May be unset if that is the error.
}

/** One node's task counts for a job. */
struct NodeReport {
  1: string node,  // The node's address, as host:port.
  2: i64 tasks,    // Number of accepted task results.
  3: i64 refused,  // Task attempts refused because of simulated load.
  4: i64 failed    // Task attempts that failed because of the node.
}

/** The progress of a prediction job. */
struct PredictionStatus {
  1: i64 rows,                  // Total number of rows in the job.
  2: i64 rows_done,             // Number of leading rows whose predictions are durable and
                                // available from jobPredictions.
  3: optional i64 misclassified,  // Misclassified rows so far. Unset for unlabelled data.
  4: optional double accuracy,  // Accuracy on the labelled rows predicted so far.
  5: i32 batch_size,            // Rows per batch for the remaining batches.
  6: string model,              // The model name.
  7: i32 version,               // The model version, starting at 1.
  8: optional string output     // The stored file that the job has written, as store:NAME@VERSION.
                                // Lists of jobs omit it.
}

/** A candidate of a training job: one learning algorithm with its hyperparameters. */
struct LeaderboardEntry {
  1: i32 candidate,            // Its number within the job, starting at 1.
  2: string learner,           // Such as mlp or trees.
  3: string settings,          // Its main hyperparameters, rounded for display.
  4: optional double score,    // The metric on the rows that were held out in its folds.
  5: double weight,            // Its share of the model; 0 if it was dropped.
  6: i32 folds,                // Weak candidates are dropped after a few folds.
  7: optional i32 kept_epoch,  // The epoch or boosting round that its fits kept, on average.
  8: optional double seconds,  // The time of all its fits. Model files do not record it.
  9: map<string, string> hyperparameters
}

/** The score of a model beside those of a baseline and of its candidates. */
struct Leaderboard {
  1: string metric,                     // The chosen metric; by default, log_loss or rmse.
  2: string validation,                 // cross-validated, out-of-time, or empty for a validation set.
  3: optional double score,
  4: optional double baseline,          // The score of a constant prediction.
  5: list<LeaderboardEntry> candidates, // At most 32, sorted by weight, folds and score.
  6: optional double latency,           // The estimated seconds to predict one row on one core.
  7: optional double unlimited_latency, // With max_latency, the latency without that limit.
  8: optional double loss_increase      // With max_latency, the share of the loss that it adds.
}

/** The current status of a job. */
struct JobStatus {
  1: string job_id,
  2: string kind,                                // The job type: training, ensemble, search,
                                                 // cnn or prediction.
  3: i64 revision,                               // Increases whenever the status changes.
  4: JobState state,
  5: string pending_command,                     // The command in progress, if any: cancel, pause
                                                 // or resume.
  6: string reason,                              // Why the job ended, as a code such as succeeded,
                                                 // cancelled, no_capacity or shard_failed.
  7: string message,                             // Why the job ended, in human-readable form.
  8: string notice,                              // What is blocking a running job, if anything.
  40: bool waits_for_nodes,                      // True if no live node can run the job's tasks;
                                                 // `notice` explains why.
  41: bool resumable,                            // True if the job has failed and can be resumed
                                                 // from its finished work.
  9: i32 ahead,                                  // Number of jobs queued ahead of a pending job.
  10: optional PredictionStatus prediction,      // Set for prediction jobs, to which the round and
                                                 // weight fields do not apply.
  11: i32 round,                                 // The current round (from 1) of a running job;
                                                 // otherwise the last finished round.
  12: i32 rounds,                                // Total number of rounds. For an ensemble, an
                                                 // upper bound until its candidates are chosen.
  13: i32 shards,                                // Number of tasks per round.
  14: i32 shards_done,                           // Tasks finished in the current round.
  15: optional i32 best_round,                   // The best round so far, for jobs with keep_best
                                                 // or early_stop.
  17: optional common.Digest parameters_sha256,  // Digest of the weights of the last finished
                                                 // round, or of `best_round` if set.
  18: i64 parameters_bytes,                      // Size of the weights, unless it is an ensemble.
  31: string stage,  // Reading, embedding, encoding or fitting for a training job, else predicting.
  32: i64 items,     // Number of images or texts to embed, without those that were cached.
  33: i64 items_done,
  34: optional common.Diagnostic cause,  // The structure of `message`, if the job has failed.
  19: optional string registered,                // The model that a successful job registered, as
                                                 // NAME@VERSION.
  20: i64 champion,                              // The champion version of the registered model, or
                                                 // 0 if it has no champion.
  27: map<string, double> metrics,               // Validation metrics of a successful job's model.
  28: optional common.Diagnostic quality_warning,                    // A warning that explains why the version was not
                                                 // promoted to champion automatically.
  21: i64 submitted (format = "time"),
  60: string created_by,  // The user who submitted the job; empty without authentication.
  22: i64 ended (format = "time"),
  23: optional double seconds,                   // Time from `submitted` to `ended`.
  24: list<NodeReport> nodes,
  25: list<RoundReport> finished,                // Reports of the rounds after `rounds_known`. May
                                                 // be truncated; poll again for the rest.
  26: common.Digest job_digest,                  // Digest of the inputs that determine the result.
                                                 // Distinguishes jobs that reuse an ID.
  35: string metric_name,                        // The metric of a training job: error, rmse, or
                                                 // the one that the user chose.
  36: optional Leaderboard leaderboard,          // Set once a training job has its model.
  37: optional Leaderboard provisional_leaderboard,  // Until then, an ensemble's candidates so far,
                                                 // scored on the folds that all of them share.
  38: RunInfo run,
  39: i64 training_rows,                         // 0 until the data is read, and for predictions.
  29: list<FitStatus> fits,                      // Fits that have started and are not in a round
                                                 // report yet.
  30: double progress,  // The completed fraction of the job. It is 1 only after a success, and never
                        // decreases, except to its last commit when the coordinator restarts.
  70: string work_unit,  // What the stage counts: tasks, images, embeddings, rounds or rows. Empty
                         // if it counts nothing.
  71: i64 work_done,
  72: i64 work_total,
  73: optional double work_per_second,  // The rate behind `seconds_left`.
  74: optional double seconds_left,  // An estimate of the time until the stage ends. Unset until the
                                     // job has worked at a representative rate, and while it waits.
  75: optional double seconds_per_epoch,  // The mean for an image network that has been trained.
  76: list<common.Diagnostic> warnings  // About the stored file that a prediction job has written.
                                        // They may quote its input, so viewers do not see them.
}

/** A command that changes the state of a job. */
enum JobCommand { UNKNOWN = 0, CANCEL = 1, PAUSE = 2, RESUME = 3 }

/**
 * Cancels, pauses or resumes a job. The call returns when every node has acknowledged the command,
 * or after `wait_ms`.
 */
struct ControlJobRequest {
  1: string job_id,
  2: JobCommand command,
  3: i32 wait_ms,           // Maximum wait, at most 1000 ms.
  4: common.CallId call_id  // Optional idempotency key.
}

struct ControlJobResponse {
  1: string job_id,   // Copied from the request.
  2: JobState state,  // The job's state after the call.
  3: string pending_command  // The command in progress, if any: cancel, pause or resume.
}

/**
 * How nodes are allocated to jobs. With GLOBAL, jobs share the slots of all nodes fairly. With
 * LOCAL, each job is assigned its own nodes.
 */
enum SchedulingMode { UNKNOWN = 0, GLOBAL = 1, LOCAL = 2 }

/** One entry in a list of jobs. Fields without a description are the same as in JobStatus. */
struct JobSummary {
  1: string job_id,
  38: RunInfo run,
  39: i64 training_rows,                 // 0 until the data is read, and for predictions.
  2: string kind,
  3: JobState state,
  4: i32 priority,                       // From -100 to 100. Free slots go to jobs with a higher
                                         // priority first.
  5: i32 weight,                         // Fair-share weight, from 1 to 1000. Slot time is divided
                                         // in proportion to it.
  6: SchedulingMode scheduling,          // The cluster-wide scheduling mode.
  7: optional PredictionStatus prediction,
  8: i32 round,                          // The last finished round.
  9: i32 rounds,
  10: i32 shards,
  11: optional double validation_error,  // The error of the last validated round.
  13: optional string registered,
  14: i64 tasks,                         // Number of accepted task results.
  15: i64 submitted (format = "time"),
  60: string created_by,  // The user who submitted the job; empty without authentication.
  16: i64 ended (format = "time"),
  17: optional double seconds,
  18: string reason,
  19: string message,                    // Why the job ended or, until then, what is blocking it.
  22: string stage,
  23: i64 items,
  24: i64 items_done,
  25: double queries_per_second,         // The same as `rows_per_second`.
  26: double rows_per_second,            // The query rate: rows finished per second over the last
                                         // 10 s; 0 unless the job is running.
  28: double progress,
  70: string work_unit,
  71: i64 work_done,
  72: i64 work_total,
  73: optional double work_per_second,
  27: optional double seconds_left,
  21: map<string, double> metrics,       // Validation metrics of the registered version, without
                                         // the per-class scores.
  20: map<string, double> metric         // The name and latest value of the job's metric, if known.
}

struct ListJobsRequest {
  1: i32 limit,  // Maximum number of jobs, newest first; 0 means no limit.
  2: i32 skip    // Number of entries to skip, for pagination.
}

struct ListJobsResponse {
  1: list<JobSummary> jobs,  // Sorted newest first.
  2: bool more               // True if truncated. Use `skip` to request the rest.
}

struct GetJobRequest {
  1: string job_id
}

struct GetJobResponse {
  1: JobStatus status,      // The status without round reports. Its `round` is the last finished
                            // round.
  2: string specification (format = "json"),  // The job's input blobs and its plan.
  3: list<i64> shard_rows,  // Number of rows in each training shard.
  8: i64 stored_files,      // Number of stored files that the data came from.
  9: optional common.BlobRef output,  // If a prediction job has written a file, the blob that
                            // lists its chunks and warnings.
  4: string model,          // The model name or reference given at submission.
  5: i32 priority,          // From -100 to 100. Free slots go to jobs with a higher priority first.
  6: i32 weight,            // Fair-share weight, from 1 to 1000. Slot time is divided in proportion
                            // to it.
  7: list<string> nodes     // Names or addresses of the nodes that may do the work. Empty allows
                            // all nodes.
}

/** The model of a training job that has ended. If it did not succeed, the model is partial. */
struct JobModelResponse {
  1: common.BlobRef file,  // A safetensors file, for getBlob.
  2: i32 round,            // The round or fit that completed it.
  3: optional double validation_error,
  4: optional common.BlobRef backbone,  // If the model has one, `file` equals this model file joined
  5: common.BlobRef head,               // with `head`. A client can thus cache the larger part.
  6: list<string> text_columns
}

struct ExplainJobRequest {
  1: string job_id
}

/** Explains what a node is doing for a job, or why it runs none of the job's tasks. */
struct NodeExplanation {
  1: string node,                  // The node's address, as host:port.
  2: i32 attempts,                 // The job's task attempts in flight on this node.
  3: i32 queued,                   // The job's tasks waiting for a slot on this node.
  4: i64 tasks,                    // Number of accepted task results.
  5: string reason,                // Why no attempt is in flight: failed, suspect, left,
                                   // not_running, set_aside, slots_taken, nothing_waits, no_room,
                                   // refused, filtered, other_jobs_node, diverged, policy
                                   // or ended.
  6: string message,               // The node's activity or the reason, in human-readable form.
  7: optional double recent_share  // The job's fraction of the node's recent busy slot time. Unset
                                   // if the node was idle or the job is not running.
}

struct ExplainJobResponse {
  1: string job_id,                // Copied from the request.
  2: JobState state,
  3: SchedulingMode scheduling,
  4: i32 waiting,                  // Tasks created but not yet assigned to a node.
  5: list<NodeExplanation> nodes,  // In join order. Truncated to fit the response size limit.
  6: string kind                   // One of training, ensemble, search, cnn or prediction.
}

/** Sets the scheduling mode. The call returns once the change is durable. */
struct SetSchedulingRequest {
  1: SchedulingMode mode,
  2: common.CallId call_id  // Optional idempotency key.
}

struct SetSchedulingResponse {
  1: SchedulingMode mode  // Copied from the request.
}

struct GetSchedulingRequest {
}

struct GetSchedulingResponse {
  1: SchedulingMode mode
}

/** One entry in a job's event log. */
struct JobEvent {
  1: i64 sequence,             // Sequence number within the job, starting at 1.
  2: i64 time (format = "time"),
  3: string level,             // The severity: info or warning.
  4: string event,             // The event name, such as task_failed or round_finished.
  5: optional i32 round,       // Round number, starting at 1.
  6: optional i32 shard,       // Shard number, starting at 1.
  7: optional i64 attempt,     // Attempt number of the task in this round, starting at 1.
  8: optional string node,     // The node's address, as host:port.
  9: optional string reason,   // A reason code, such as connection_lost or invalid_result.
  10: optional string message  // A human-readable description.
}

struct JobLogsRequest {
  1: string job_id,
  2: i64 after,    // Return up to 1000 events with a sequence number above this value.
  3: i32 wait_ms,  // Maximum wait for a new event, at most 1000 ms. Ignored once the job has ended.
  4: i32 last      // Return only the last N matching events; 0 starts at the first match.
}

struct JobLogsResponse {
  1: list<JobEvent> events,           // Sorted by sequence number.
  2: bool ended,                      // True if the job has ended and no more events follow.
  3: i64 submitted (format = "time")  // Submission time. Distinguishes jobs that reuse an ID.
}

/** Fetches a range of a prediction job's output, in input order. The call is safe to retry. */
struct JobPredictionsRequest {
  1: string job_id,
  2: i64 first_row,  // Zero-based index of the first row to return.
  3: i32 rows_max,   // Maximum number of rows, at least 1. Values above 65536 are clamped.
  4: i32 wait_ms,    // Maximum wait for output, at most 1000 ms. Ignored once the job has ended.
  5: bool acknowledge  // With `first_row` at the end of the output, acknowledges that the caller
                       // has saved every row. The job may then be garbage-collected early.
}

struct JobPredictionsResponse {
  1: i64 first_row,                   // Copied from the request.
  2: i32 rows,                        // Number of rows returned; 0 if the wait timed out or the job
                                      // ended without producing them.
  3: binary classes,                  // Predicted classes, encoded as in PredictRowsResponse.
  4: binary values,                   // Probabilities or predicted values, encoded as in
                                      // PredictRowsResponse.
  5: bool ended,                      // True if the job has ended and no more predictions follow.
  6: i64 submitted (format = "time"),  // Submission time. Distinguishes jobs that reuse an ID.
  7: list<string> names  // For images and texts, the name of each row.
}

/** Changes the batch size of a prediction job. Batches already sent to nodes are not affected. */
/** Changes how a job in any state is described. Fields that are unset keep their values. */
struct AnnotateJobRequest {
  1: string job_id,
  2: optional string name,
  3: optional list<string> tags,  // Replaces all tags.
  4: optional string note,
  5: common.CallId call_id        // Optional idempotency key.
}

struct SetBatchRowsRequest {
  1: string job_id,
  2: i32 batch_rows,        // Rows per batch, from 1 to 1000000.
  3: common.CallId call_id  // Optional idempotency key.
}

struct SetBatchRowsResponse {
  1: string job_id  // Copied from the request.
}

/**
 * A latency distribution in seconds. Percentiles are accurate to within 2%. All fields are unset if
 * there are no samples.
 */
struct DurationStatistics {
  1: optional double mean,
  2: optional double sd,  // Sample standard deviation.
  3: optional double p50,
  4: optional double p90,
  5: optional double p95,
  6: optional double p99
}

/** Throughput and latency of completed queries. A query is a task or a prediction request. */
struct QueryStatistics {
  1: i64 queries,
  2: i64 rows,
  3: double seconds,                      // Time from the first query to the last response.
  4: double queries_per_second,           // Averaged over the last 10 s, or since the first query
                                          // if that is more recent.
  5: double rows_per_second,              // Averaged over the last 10 s, or since the first query
                                          // if that is more recent.
  6: DurationStatistics queue_seconds,    // Time from ready to dispatched to a node.
  7: DurationStatistics compute_seconds,  // Computation time, measured by the node.
  8: DurationStatistics total_seconds     // Time from ready to completed.
}

struct JobStatisticsRequest {
  1: string job_id
}

/** Throughput and latency of a job. Each task counts as one query. */
struct JobStatisticsResponse {
  1: string job_id,                  // Copied from the request.
  2: JobState state,
  3: string kind,                    // One of training, ensemble, search, cnn or prediction.
  4: optional QueryStatistics tasks  // Covers the current run of the coordinator, or the run in
                                     // which the job ended. Unset if not retained.
}

/** Deletes a job that has ended, along with the files that nothing else references. */
struct DeleteJobRequest {
  1: string job_id,
  2: common.CallId call_id  // Optional idempotency key.
}

struct DeleteJobResponse {
  1: string job_id  // Copied from the request.
}

/** Applies the retention policy: removes expired jobs, old versions and unreferenced blobs. */
struct CollectGarbageRequest {
  1: bool dry_run,          // Report what would be removed without removing it.
  2: i32 keep_jobs = -1,    // Number of ended jobs to keep; -1 uses the coordinator's setting.
  3: i64 keep_for_ms = -1,  // Keep ended jobs younger than this; -1 uses the coordinator's setting.
  6: optional i64 discard_unfetched_ms,  // Also remove the jobs whose results have been unfetched
                            // for this long. The two limits above spare recent unfetched results.
  5: i32 keep_versions,     // Keep this many newest versions of each model and stored file, and
                            // all versions that have an alias; 0 keeps everything.
  4: common.CallId call_id  // Idempotency key. Once a call has removed jobs, retries remove only
                            // files.
}

struct CollectGarbageResponse {
  1: list<string> jobs,   // IDs of the removed jobs, oldest first.
  2: list<string> files,  // The removed blobs, as digests or object keys.
  3: i64 bytes,           // The space freed. A dry run does not count rewritten blobs.
  20: i64 released_jobs,  // Number of remaining failed jobs that can no longer be resumed.
  21: i64 unfetched_jobs,  // Number of jobs that are kept so that their results can be fetched.
                          // Not counted if the request has `discard_unfetched_ms`.
  4: i64 more_jobs,       // Number of removed jobs that did not fit in `jobs`.
  5: i64 more_files,      // Number of removed files that did not fit in `files`.
  6: bool dry_run,        // True if this was a dry run and nothing was removed.
  7: i64 stored_bytes,    // Total size of the stored blobs before the collection.
  9: list<string> versions,     // The removed versions, as MODEL@V or store:FILE@V.
  10: i64 more_versions,        // Number of removed versions that did not fit in `versions`.
  11: optional string problem,  // Why the collection is unfinished, or which jobs it has spared.
  8: bool unfinished      // True if the collection timed out or a removal failed. Call again.
}

/** A hyperparameter and its value as text. */
struct NamedValue {
  1: string name,
  2: string value
}

/** The validation error of one round. */
struct RoundError {
  1: i32 round,               // Round number, starting at 1.
  2: double validation_error  // Misclassification rate, or RMSE for regression.
}

/** One non-zero cell of a confusion matrix. */
struct ConfusionCount {
  1: i32 label,      // Index of the actual class.
  2: i32 predicted,  // Index of the predicted class.
  3: i64 rows        // Number of rows, at least 1.
}

/** A confusion matrix over the validation rows. */
struct Confusion {
  1: i32 classes,
  2: list<ConfusionCount> counts  // The non-zero cells, sorted by actual and then predicted class.
}

/**
 * One entry in a model's alias history. The JSON keys `alias` and `from` have longer field names in
 * Thrift, which reserves both words.
 */
struct AliasMove {
  1: i64 time (format = "time"),
  2: string alias_name (name = "alias"),  // The alias that moved; empty for a deletion.
  3: optional i64 from_version (name = "from"),
  4: optional i64 to,
  5: string change                        // One of registered, promoted, forced, rolled_back or
                                          // deleted.
}

/** The members of a model that have the same learner, topology and properties. */
struct MemberGroup {
  1: string learner,                  // Such as mlp.
  2: string topology,                 // The structure of a member, such as 16-24-26.
  3: map<string, string> properties,  // Details that depend on the learner, such as activation.
  4: i32 count,
  5: double weight                    // Their share of the model's total weight.
}

/** Describes one version of a registered model, and the model's alias history. */
struct ModelDetails {
  70: string data,        // The name of the training data; empty if it is unknown.
  71: i64 training_rows,  // 0 if it is unknown.
  72: map<string, string> options,  // The training options that the user set. Long ones are cut.
  1: string model,
  2: i64 version,                              // The model version, starting at 1.
  3: list<string> aliases,                     // The aliases that point to this version, sorted.
  4: i64 created (format = "time"),
  60: string created_by,  // The user who trained or imported it; empty without authentication.
  5: optional double validation_error,         // The validation error at `round`.
  6: list<MemberGroup> member_groups,          // Empty for a pretrained model without a head.
  7: i32 outputs,                              // Number of classes or targets of the members.
  23: string objective,                        // Either cross-entropy or squared-error.
  9: bool standardized,                        // True if the file stores a mean and a standard
                                               // deviation for each feature.
  10: list<string> labels,                     // The class labels, ordered by class index.
  11: common.Digest file_sha256,               // Digest of the safetensors file, for use with
                                               // getBlob.
  12: i64 file_bytes,
  13: common.Digest parameters_sha256,         // Digest of the file's tensor data section.
  14: string job_id,                           // The training job; empty for an imported model.
  15: optional common.Digest job_digest,       // Digest of that job; unset for an imported model.
  16: optional common.Digest data_sha256,      // Digest of the ordered training shard digests;
                                               // unset if unknown.
  17: i32 round,                               // The round that produced the weights; 0 if unknown.
  18: i64 seed,                                // The 64-bit random seed, as a signed integer.
  19: list<NamedValue> hyperparameters,        // The hyperparameters that all members share.
  40: optional Leaderboard leaderboard,
  20: list<RoundError> errors,                 // The error of each validated round, in order.
  21: optional Confusion confusion,            // The confusion matrix at `round`.
  24: i32 members,                             // Number of ensemble members, whose predictions are
                                               // averaged.
  25: bool has_encoder,                        // True if the model file includes an encoder that
                                               // converts table rows to features.
  26: map<string, double> metrics,             // Validation metrics at `round`, such as accuracy,
                                               // log_loss and auc, or rmse, mae and r2.
  27: string metric,                           // Name of the model selection metric.
  36: optional string positive_class,          // Of two classes, the label that f1,
                                               // average_precision and the threshold refer to.
  28: optional common.Digest validation_rows,  // Fingerprint of the validation rows and targets,
                                               // independent of their encoding.
  29: optional common.Diagnostic quality_warning,                  // A warning that explains why the version was not
                                               // promoted to champion automatically.
  32: list<common.Diagnostic> warnings,                   // Likely problems with the training data.
  33: string split,                            // Either group COLUMN or time COLUMN; empty for a
                                               // random validation split.
  34: i32 row_width,                           // Number of values in an encoded row.
  35: bool suspects_leak,                      // True if a feature seems to reveal the label.
  61: list<string> crosses,                    // The combinations of columns whose target statistics it uses.
  73: list<string> derived_columns,            // The numbers that it computes from two columns.
  30: list<files.FileRef> inputs,              // The first 1000 stored files that its job read.
  22: list<AliasMove> history,                 // Alias changes, oldest first.
  31: optional common.BackboneInfo backbone  // Set if the model has a pretrained network.
}

/** One model version in a list of models. */
struct ModelSummary {
  1: string model,
  2: i64 version,
  3: list<string> aliases,        // The aliases that point to this version, sorted.
  4: i32 versions,                // Number of versions that the model has.
  5: optional double validation_error,
  6: string topology,             // Of the member group with the most weight, such as 16-24-26.
  7: string optimizer,            // The training optimiser; empty if unknown.
  8: string job_id,               // The training job; empty for an imported model.
  9: i64 created (format = "time"),
  60: string created_by,  // The user who trained or imported it; empty without authentication.
  10: map<string, double> metric,  // Name and value of the selection metric, if known.
  12: map<string, double> metrics,  // Validation metrics, without the per-class scores.
  14: optional i64 previous_champion,  // Of the champion: the version that a rollback restores.
  11: optional common.BackboneInfo backbone  // Set if the model has a pretrained network.
}

struct ListModelsRequest {
  1: string model,  // List this model's versions. If empty, list the champion of each model.
  2: i32 skip       // Number of entries to skip, for pagination.
}

struct ListModelsResponse {
  1: list<ModelSummary> models,  // Models sorted by name, or versions sorted newest first.
  2: bool more                   // True if truncated. Use `skip` to request the rest.
}

struct GetModelRequest {
  1: string reference  // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
}

struct GetModelResponse {
  1: ModelDetails model
}

struct ModelStatisticsRequest {
  1: string reference  // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
}

/** How often something occurred in the served rows, and in the training rows. */
struct MonitoredShare {
  1: i64 count,
  2: double share,                   // From 0 to 1.
  3: optional double training_share  // Absent if the model file has no training profile.
}

struct MonitoredColumn {
  1: string name,
  2: MonitoredShare missing,
  3: optional MonitoredShare unknown,       // Categories that the model does not know.
  4: optional MonitoredShare out_of_range,  // Numbers outside the training range.
  5: optional double training_minimum,
  6: optional double training_maximum
}

struct MonitoredClass {
  1: string label,
  2: MonitoredShare predicted  // The training share is that of the actual labels.
}

/** The inputs and predicted classes of a model's online requests. */
struct InputStatistics {
  1: i64 rows,                         // The rows that got a prediction.
  2: list<MonitoredColumn> columns,    // At most the first 1024.
  3: list<MonitoredClass> classes,     // Those after the first 1024 are merged.
  4: list<common.Diagnostic> warnings  // About recent rows that differ from the training rows.
}

/** Serving statistics of one model version since the coordinator started. */
struct ModelStatisticsResponse {
  1: string model,
  2: i64 version,
  3: QueryStatistics requests,  // Online prediction requests.
  4: QueryStatistics batches,   // Batches of prediction jobs.
  5: optional InputStatistics inputs  // Absent until the first online prediction.
}

/**
 * Registers a model file uploaded with putBlob. Importing the same file again returns the existing
 * version.
 */
struct ImportModelRequest {
  1: string model,
  2: common.BlobRef file,
  3: common.CallId call_id  // Optional idempotency key.
}

struct ImportModelResponse {
  1: string model,  // Copied from the request.
  2: i64 version
}

/** Points an alias at a version. The caller applies the promotion rule. */
struct PromoteModelRequest {
  1: string reference,                // The candidate, as NAME@VERSION or NAME@ALIAS.
  2: string alias_name = "champion",  // The alias to move.
  3: bool force,                      // Record in the history that the rule was skipped.
  4: common.CallId call_id,           // Optional idempotency key.
  5: optional i64 from_version        // Fail unless the alias still points to this version; 0 for a
                                      // new alias.
}

struct PromoteModelResponse {
  1: string reference,  // Copied from the request.
  2: AliasMove move     // Its two versions are equal if the alias already pointed to the candidate.
}

/** Moves an alias back to its previous version. */
struct RollbackModelRequest {
  1: string model,
  2: string alias_name = "champion",
  3: i64 from_version,      // The version that the alias currently points to.
  4: common.CallId call_id  // Optional idempotency key.
}

struct RollbackModelResponse {
  1: string model,  // Copied from the request.
  2: AliasMove move
}

struct DeleteModelRequest {
  1: string model,
  2: i64 version,           // The version to delete; 0 deletes all versions.
  3: common.CallId call_id  // Optional idempotency key.
}

struct DeleteModelResponse {
  1: string model  // Copied from the request.
}

/** A node's membership state, as seen by the coordinator. */
enum NodeState { UNKNOWN = 0, ALIVE = 1, SUSPECT = 2, FAILED = 3, LEFT = 4 }

/** How the coordinator discovered a node. */
enum NodeSource { UNKNOWN = 0, LISTED = 1, JOINED = 2, ADDED = 3 }

/** A task that is currently assigned to a node. */
struct NodeTask {
  1: string job_id,
  2: string kind,    // The job type: training, ensemble, search, cnn or prediction.
  3: i32 round,      // Round number, starting at 1.
  4: i32 shard,      // Shard number starting at 1, or the batch number for a prediction job.
  5: bool started,   // True once the node has confirmed that the task started.
  6: double seconds  // Time since the task was dispatched.
}

struct NodeStatus {
  1: string node,                              // The node's address, as host:port.
  2: NodeState state,
  3: NodeSource source,                        // Whether the node came from the node list, joined
                                               // by itself or was added by a client.
  4: string status_message,                    // Why the node cannot run tasks or serve
                                               // predictions; empty if it can.
  5: string incarnation,                       // The random ID of the node's last known process.
  6: i32 slots,
  7: i32 running,                              // Number of task attempts in flight.
  8: optional double last_contact_seconds_ago,  // Time since the last contact; unset if none.
  9: double uptime_seconds,                    // Uptime of the node process.
  10: i64 tasks,                               // Number of accepted task results.
  11: i64 refused,                             // Task attempts refused because of simulated load.
  12: i64 failed,                              // Task attempts that failed because of the node.
  13: i64 speculative_attempts,                // Speculative attempts that duplicated a straggler's
                                               // task.
  14: i64 heartbeats_missed,
  15: i64 false_suspicions,                    // How often the node was marked suspect or failed
                                               // and then recovered without a restart.
  16: i64 bytes_sent,                          // Bytes sent to the node since the coordinator
                                               // started.
  17: i64 bytes_received,                      // Bytes received from the node since the coordinator
                                               // started.
  18: i64 member_since (format = "time"),      // When the node joined or the coordinator started,
                                               // whichever is later.
  19: optional double last_query_seconds_ago,  // Time since the node's last accepted task result or
                                               // prediction.
  21: double load_probability,                 // Probability that simulated load affects a task
                                               // attempt.
  20: list<NodeTask> active_tasks,             // The tasks currently assigned to the node.
  22: string name,                             // The node's --name, which may be empty.
  23: double cpu_percent,                      // Recent CPU use of the process; 100 is one core.
  24: i64 memory_bytes,                        // Resident set size of the process.
  25: double bytes_per_second,                 // Recent traffic to and from the node.
  26: list<string> models,                     // The loaded models, as NAME@VERSION.
  27: string runtime, // Identifies the CPU type and libraries that run pretrained models; empty if
                      // they are not installed.
  28: string finetune_runtime, // Identifies the CPU type and libraries that train image networks;
                               // empty if they are not installed.
  29: list<string> sandbox_missing, // The mechanisms that the sandbox of its worker processes lacks:
                                    // landlock or seccomp. Empty if it is complete, or if the node
                                    // cannot start workers.
  30: string relay_reason  // Why the node cannot use an S3 service, whose data the coordinator
                           // then relays; empty if it can, or has not tried.
}

/** Registers a node with the coordinator. The node retries until the call is acknowledged. */
struct JoinRequest {
  1: string host,        // The host at which the coordinator can reach the node.
  2: i32 port,
  3: string incarnation  // The same value as in the node's HelloResponse.
}

struct JoinResponse {
  1: bool accepted,
  2: string message,         // Why the node was rejected, if it was.
  3: string coordinator_id,  // Identifies the coordinator that will send heartbeats.
  4: i64 heartbeat_interval_ms = 1000
}

enum CredentialRole { UNKNOWN = 0, VIEWER = 1, OPERATOR = 2, ADMIN = 3, NODE = 4 }

/** A join token without its secret, or a certificate that was issued for a token. */
struct Credential {
  1: string name,  // token-ID, or the certificate's common name, such as login-ID or node-ID.
  2: CredentialRole role,  // With a `user`, that user's current role.
  3: string description,
  4: i64 created (format = "time"),
  5: i64 expires (format = "time"),
  6: bool revoked,
  7: string token,  // Certificates only. The name of the token that was presented.
  8: string node,   // Node certificates only. The host:port at which the node last joined.
  9: string user,   // The owner of a login or login token. Empty for nodes, and for logins from
                    // the coordinator's admin token.
  10: string user_id,     // Distinguishes users who have had the same name.
  11: string created_by,  // The user who created the token, if any. The token can be used only
                          // while that user is an admin.
  12: string creator_id   // Like `user_id`, for `created_by`.
}

/** Exchanges a join token for a certificate. The caller needs no certificate. */
struct EnrollRequest {
  1: string secret,
  2: string signing_request,  // PKCS #10, in PEM format.
  3: bool is_node,
  4: string description
}

struct RenewCertificateRequest {
  1: string signing_request  // For the key of the caller's certificate.
}

/** Revokes the caller's own login. */
struct LogOutRequest {}

struct IssuedCertificate {
  1: Credential credential,
  2: string certificate,  // In PEM format.
  3: string ca            // The CA's certificate, in PEM format.
}

struct CreateJoinTokenRequest {
  4: string user,          // The user who logs in with the token. Omit it for a node token.
  1: CredentialRole role,  // Optional. It must be the role of `user`, or else node.
  2: i64 seconds = 86400,  // How long the token can be used.
  3: string description    // Up to 128 printable characters.
}

struct NewJoinToken {
  1: Credential credential,
  2: string token,   // Contains the secret, which cannot be retrieved later.
  3: string command  // The gradmill join or gradmill login command that uses the token.
}

struct ListCredentialsRequest {}

/** The credentials that are neither expired nor revoked: the newest 1000 of each kind. */
struct CredentialList {
  1: list<Credential> tokens,
  2: list<Credential> logins,  // The certificates of clients.
  3: list<Credential> nodes    // The certificates of nodes.
}

/** Revokes a token or a certificate. The certificates that were issued for a token stay valid. */
struct RevokeCredentialRequest {
  1: string name
}

struct AddNodeRequest {
  1: string host,
  2: i32 port,
  3: common.CallId call_id  // Optional idempotency key.
}

struct AddNodeResponse {
  1: NodeStatus node
}

/** Drains and removes a node. The node finishes its current tasks and receives no new tasks. */
struct RemoveNodeRequest {
  1: string host,
  2: i32 port,
  3: i32 wait_ms,           // Maximum wait for the node's tasks to finish, at most 1000 ms.
  4: common.CallId call_id  // Optional idempotency key.
}

struct RemoveNodeResponse {
  1: NodeStatus node
}

struct ListNodesRequest {
  1: i32 skip  // Number of entries to skip, for pagination.
}

struct ListNodesResponse {
  1: list<NodeStatus> nodes,  // In join order.
  2: bool more                // True if truncated. Use `skip` to request the rest.
}

struct GetCoordinatorRequest {
}

/** The status of the coordinator process. */
struct CoordinatorStatus {
  1: string version,         // The gradmill release version.
  2: double uptime_seconds,
  3: string policy,          // Name of the scheduling policy.
  4: i64 epoch,              // How often a coordinator has become the leader of this cluster.
  5: i64 stored_bytes,       // Total size of the stored blobs.
  20: map<string, i64> space,  // Bytes by kind: files, backbones, models, jobs and unreferenced,
                               // which add up to `stored_bytes`, and database. Empty in an outage.
  6: map<string, i32> jobs,  // Number of jobs in each state.
  7: map<string, i32> nodes  // Number of nodes in each state.
}

/** Selects the processes that a fault injection request applies to. */
enum FaultScope { UNKNOWN = 0, NODE = 1, ALL_NODES = 2, COORDINATOR = 3 }

/**
 * Why a fault injection request failed. Written with underscores in JSON, like other reason codes.
 */
enum FaultProblem {
  NONE = 0,
  NOT_ENABLED = 1,  // The process was not started with --enable-fault-injection.
  UNREACHABLE = 2   // The node did not respond.
} (separator = "_")

/** The fault injection state of one process. */
struct FaultReport {
  1: string server,                         // The node's host:port, or "coordinator".
  2: optional common.FaultSettings faults,  // The current settings; unset if the request failed.
  3: optional common.FaultCounts injected,  // Faults injected so far; unset if the request failed.
  4: FaultProblem reason,
  5: string problem                         // Why the request failed, in human-readable form.
}

/**
 * Replaces the fault injection settings of the selected processes. Default settings clear all
 * faults.
 */
struct SetFaultsRequest {
  1: FaultScope scope,
  2: string host,                  // Only for the NODE scope. Over HTTP, a node's name if `port` is 0.
  3: i32 port,                     // Used only with the NODE scope.
  4: common.FaultSettings faults,  // The coordinator does not support `corrupt` or `slow`.
  5: common.CallId call_id         // Idempotency key, remembered until the coordinator exits.
}

struct SetFaultsResponse {
  1: list<FaultReport> reports  // One report per selected process, in join order.
}

struct ListFaultsRequest {
}

struct ListFaultsResponse {
  1: list<FaultReport> reports  // The nodes in join order, followed by the coordinator.
}

/** Resolves a model reference and describes the model's inputs and outputs. */
struct ServedModelRequest {
  1: string model  // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
}

struct ServedModelResponse {
  1: string model,         // The model name.
  2: i32 version,
  3: i32 features,         // Number of features per row.
  4: list<string> labels,  // The class labels, ordered by class index.
  13: i32 positive_class = 1,  // The index of the positive class, if there are two classes.
  5: common.BlobRef file,  // The model file, in safetensors format.
  6: i32 target_count,     // Number of regression targets; 0 for a classifier.
  7: i32 probabilities,    // Number of class probabilities returned per row, or 0 if only the
                           // probability of the predicted class is returned.
  8: bool has_encoder,     // True if the model file includes an encoder that converts table rows to
                           // features.
  10: optional common.BackboneInfo backbone,  // Set if the model has a pretrained network. Each
                           // row's values then end with a 32-bit float: 0, or a warning's code.
  11: i32 embedding,       // If positive, a prediction is this many 32-bit floats, without a class.
  12: bool has_scales      // True if a row's predicted values are followed by a 32-bit float for
                           // each: the factor on the width of its prediction interval.
}

/** What a client has counted before it encoded rows, for input monitoring. */
struct InputCounts {
  1: i32 rows,         // May include the rows of the requests that follow.
  2: list<i32> counts  // Row-major [columns, kinds]; see src/protocol/input_statistics.h.
}

/** Requests online predictions for a batch of rows. The call is read-only and safe to retry. */
struct PredictRequest {
  1: string model,  // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
  2: common.Rows rows,
  3: list<string> nodes, // Names or addresses of the nodes that may do the work. Empty allows all
                         // nodes.
  4: optional InputCounts inputs
}

struct PredictResponse {
  1: string model,       // Name of the model that made the predictions.
  2: i32 version,
  3: binary classes,     // Predicted classes, encoded as in PredictRowsResponse.
  4: binary values,      // Probabilities or predicted values, encoded as in PredictRowsResponse.
  5: i64 queue_ns,       // Time spent queued for a node, possibly batched with other requests.
  6: i64 compute_ns,     // Computation time on the node for the whole combined batch.
  7: common.Digest file  // Digest of the model file. Distinguishes models that reuse a name.
}

/**
 * A user's permissions. Viewers can view status and request predictions. Operators can also train,
 * make changes and read data. Admins can also manage users.
 */
enum UserRole { UNKNOWN = 0, VIEWER = 1, OPERATOR = 2, ADMIN = 3 }

/** A person's account, for the web UI, the HTTP API and command-line logins. */
struct User {
  1: string name,
  2: UserRole role,
  3: i64 created (format = "time")
}

/**
 * Creates a user. Repeating the call with the same name, role and password returns the existing
 * user.
 */
struct AddUserRequest {
  1: string name,           // From 1 to 64 characters: letters, digits and - _ . @
  2: string password,       // From 8 to 1024 bytes.
  3: UserRole role,         // Defaults to admin for the first user and viewer for later users.
  4: common.CallId call_id  // Optional idempotency key.
}

struct ChangeUserRequest {
  1: string name,
  2: UserRole role,             // The new role; unchanged if omitted.
  3: optional string password,  // The new password. Changing it ends the user's sessions.
  4: common.CallId call_id      // Optional idempotency key.
}

/** Deletes a user and revokes the user's sessions, tokens and logins. */
struct DeleteUserRequest {
  1: string name,
  2: common.CallId call_id  // Optional idempotency key.
}

struct ListUsersRequest {
}

struct ListUsersResponse {
  1: list<User> users  // Sorted by name.
}

// Every call numbers its exceptions alike, so that the server can refuse any call before it parses it.
service CoordinatorService {
  common.HelloResponse hello(1: common.HelloRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  SubmitJobResponse submitJob(1: SubmitJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  JobStatus followJob(1: FollowJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ControlJobResponse controlJob(1: ControlJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ListJobsResponse listJobs(1: ListJobsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  GetJobResponse getJob(1: GetJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  JobModelResponse jobModel(1: GetJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ExplainJobResponse explainJob(1: ExplainJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  SetSchedulingResponse setScheduling(1: SetSchedulingRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  GetSchedulingResponse getScheduling(1: GetSchedulingRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  JobLogsResponse jobLogs(1: JobLogsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  JobPredictionsResponse jobPredictions(1: JobPredictionsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  SetBatchRowsResponse setBatchRows(1: SetBatchRowsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  RunInfo annotateJob(1: AnnotateJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  JobStatisticsResponse jobStatistics(1: JobStatisticsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  DeleteJobResponse deleteJob(1: DeleteJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  CollectGarbageResponse collectGarbage(1: CollectGarbageRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ListModelsResponse listModels(1: ListModelsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  GetModelResponse getModel(1: GetModelRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ModelStatisticsResponse modelStatistics(1: ModelStatisticsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ImportModelResponse importModel(1: ImportModelRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  PromoteModelResponse promoteModel(1: PromoteModelRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  RollbackModelResponse rollbackModel(1: RollbackModelRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  DeleteModelResponse deleteModel(1: DeleteModelRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  JoinResponse join(1: JoinRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  IssuedCertificate enroll(1: EnrollRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  IssuedCertificate renewCertificate(1: RenewCertificateRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  Credential logOut(1: LogOutRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  NewJoinToken createJoinToken(1: CreateJoinTokenRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  CredentialList listCredentials(1: ListCredentialsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  Credential revokeCredential(1: RevokeCredentialRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  AddNodeResponse addNode(1: AddNodeRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  RemoveNodeResponse removeNode(1: RemoveNodeRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ListNodesResponse listNodes(1: ListNodesRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  CoordinatorStatus getCoordinator(1: GetCoordinatorRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  User addUser(1: AddUserRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  User changeUser(1: ChangeUserRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  User deleteUser(1: DeleteUserRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ListUsersResponse listUsers(1: ListUsersRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  SetFaultsResponse setFaults(1: SetFaultsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ListFaultsResponse listFaults(1: ListFaultsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  common.PutBlobResponse putBlob(1: common.PutBlobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  common.GetBlobResponse getBlob(1: common.GetBlobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ServedModelResponse servedModel(1: ServedModelRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  // Uploads the values of Rows that exceed one call. The connection keeps them until they are used.
  common.PutBlobResponse putRows(1: common.PutBlobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  PredictResponse predict(1: PredictRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.PutFileChunkResponse putFileChunk(1: files.PutFileChunkRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.GetFileChunkResponse getFileChunk(1: files.GetFileChunkRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.ListObjectsResponse listObjects(1: files.ListObjectsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.GetFileChunkResponse readObject(1: files.ReadObjectRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.CommitFilesResponse commitFiles(1: files.CommitFilesRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.GetFilesResponse getFiles(1: files.GetFilesRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.FilePage listFiles(1: files.ListFilesRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.FilePage listFileVersions(1: files.ListFileVersionsRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.DeleteFilesResponse deleteFiles(1: files.DeleteFilesRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  files.FileLocation locateFile(1: files.FileRef request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused)
}
