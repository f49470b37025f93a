// What the coordinator does for clients.

include "common.thrift"

namespace cpp gradmill.wire

/** How the coordinator moves the weights by the averaged delta. */
enum ServerOptimizer { UNKNOWN = 0, AVERAGE = 1, MOMENTUM = 2, ADAM = 3 }

/** The coordinator's step at the end of a round. */
struct ServerRule {
  1: ServerOptimizer optimizer,  // its state lasts as long as the job
  2: double eta,                 // above 0
  3: double momentum             // in [0, 1): beta 1 of ADAM; 0 for AVERAGE
}

/** What a prediction job is: all of its rows get the classes that one version of a model says. */
struct PredictionPlan {
  1: string model,          // its name
  2: i32 version,           // from 1
  3: common.BlobRef file,   // the model file (safetensors)
  4: i32 features,          // of a row
  5: list<string> labels,   // the original label of each class
  6: i32 batch_rows,        // rows of a task, 1 to 1000000; setBatchRows changes it
  7: bool labelled,         // the rows' labels are true: indices of `labels`, else all are 0. From the
                            // number of `labels` on they are the marks of src/protocol/row_mark.h
  8: i32 amounts,           // as in ServedModelResponse
  9: i32 probabilities      // as in ServedModelResponse
}

/** What a training job is to do with its shards. With `members` among the numbers of its rule it
    makes an ensemble: then it has a round for each member and each trial of a search, and one shard as often. */
struct TrainingPlan {
  1: common.TrainingRule rule,
  2: ServerRule server,
  3: i32 rounds,
  4: list<common.BlobRef> validation,          // validation shards, in order
  5: optional common.BlobRef initial_weights,  // start from these instead of the seed's
  6: i32 early_stop,                           // end after so many rounds without a lower error; 0: never
  7: i32 validate_every,                       // rounds from one validation to the next
  8: i32 quorum,                               // shards that a round must have once it is late; 0: all
  9: i64 round_deadline_ms,                    // when a round is late; 0: never
  10: bool keep_best,                          // the result is the best validated round, not the last
  11: string metric,                           // that says what is best, such as auc; empty: the error
  12: string encoder,                          // JSON: how a table became the shards; empty: as it was
  13: list<string> labels,                     // of the classes; empty: their numbers
  14: optional common.Digest validation_rows,  // equal for the same rows and targets, however they are encoded
  15: optional bool lacks_far_rows             // validation rows far beyond those of training were left out
}

/** A job has the plan of one kind. Its digest, not its id, keys every random draw. */
struct JobSpecification {
  1: list<common.BlobRef> shards,              // the rows of all kinds, in order
  2: optional TrainingPlan training,
  3: optional PredictionPlan prediction
}

struct SubmitJobRequest {
  1: string job_id,          // the client's choice; the same id again is the same job
  2: JobSpecification specification,
  3: string model,           // what its result is registered as; empty: not at all. Of a prediction
                             // job: the reference that its version was asked for by, or empty
  4: i32 priority,           // -100 to 100: jobs of a higher one come first at each free slot
  5: i32 weight,             // 1 to 1000: shares of slot time go by it
  6: common.CallId call_id   // with it the job is not run again even if it is gone by the next try
}

/** Returns once the job is durable, or the list of what is missing. */
struct SubmitJobResponse {
  1: string job_id,                  // echo
  2: list<common.Digest> missing     // blobs to put first, perhaps not yet all; if any, nothing was
                                     // submitted
}

enum JobState {
  UNKNOWN = 0, PENDING = 1, RUNNING = 2, RECOVERING = 3, PAUSED = 4, SUCCEEDED = 5, FAILED = 6,
  CANCELLED = 7
}

/** Returns once the job has changed since `revision`, or after wait_ms; not before gather_ms, unless
    the job has ended or `revision` is 0, so that one answer tells of many short rounds. */
struct FollowJobRequest {
  1: string job_id,
  2: i64 revision,       // of the last response, 0 at first
  3: i32 wait_ms,        // at most 1000; 0 counts in all calls if many wait already: ask again then
  4: i32 rounds_known,   // reports of later rounds are sent
  5: bool with_tasks,    // also the timing of each task
  6: i32 gather_ms       // at most wait_ms
}

/** One task of a finished round. Seconds. */
struct TaskReport {
  1: i32 shard,        // from 1
  2: string node,      // host:port
  3: double transfer,  // calls, less compute and simulated load
  4: double compute,   // training on the node
  5: double wait,      // from the start of the round to the offer that was accepted, and simulated load
  6: i32 epochs,       // whole passes over the shard
  7: double loss,      // summed cross-entropy of the last pass, or of a pass by the mean of all steps
  8: i32 offers        // made of it in this round, to whatever node
}

/** One finished, that is durable, round. Seconds. */
struct RoundReport {
  1: i32 round,                // from 1
  2: optional double validation_error,  // by the metric of the objective, if validated: share of rows whose class was wrong
  3: double seconds,           // from its first offer to its end
  4: double aggregate,
  5: double validate,
  6: list<TaskReport> tasks,   // in shard order, if asked for; the first ones if an answer cannot hold all
  7: list<i32> missing_shards  // from 1, that the round went without
}

/** What a node did for this job. */
struct NodeReport {
  1: string node,     // host:port
  2: i64 tasks,       // results that counted
  3: i64 refused,     // offers refused by simulated load
  4: i64 failed       // offers that ended in a fault of the node
}

/** How far a prediction job is. */
struct PredictionStatus {
  1: i64 rows,                  // of the whole job
  2: i64 rows_done,             // from the first on: durable, so that jobPredictions has them
  3: optional i64 wrong,        // of the rows done, if they have labels
  4: optional double accuracy,  // share that is right of the rows done that have a label
  5: i32 batch_size,            // rows of the batches to come
  6: string model,              // as in PredictionPlan
  7: i32 version                // as in PredictionPlan
}

/** How a job stands. */
struct JobStatus {
  1: string job_id,
  2: string kind,                                // training, ensemble, search or prediction
  3: i64 revision,                               // rises with every change
  4: JobState state,
  5: string asked,                               // cancel, pause or resume, while that is under way
  6: string reason,                              // ended: succeeded, cancelled, no_capacity, shard_failed, ...
  7: string message,                             // ended: a sentence for people
  8: string notice,                              // RUNNING: what holds it up, if anything
  9: i32 ahead,                                  // PENDING: jobs that run before this one
  10: optional PredictionStatus prediction,      // of prediction jobs, where rounds and weights mean nothing
  11: i32 round,                                 // RUNNING: the current one, from 1; else the last finished one
  12: i32 rounds,                                // of the whole job
  13: i32 shards,                                // tasks a round
  14: i32 shards_done,                           // of the current round
  15: optional i32 best_round,                   // jobs with keep_best or early_stop: the best so far
  16: bool exact,                                // no round went without a shard
  17: optional common.Digest parameters_sha256,  // the weights of the last finished round, or of best_round
  18: i64 parameters_bytes,                      // size of the weights
  19: optional string registered,                // succeeded: its result in the registry, NAME@VERSION
  20: i64 champion,                              // `registered`: the version that is the model's champion; 0: none is
  27: map<string, double> metrics,               // `registered`: as in ModelDetails
  28: string doubt,                              // `registered`: as in ModelDetails
  21: i64 submitted (format = "time"),
  22: i64 ended (format = "time"),
  23: optional double seconds,                   // from `submitted` to `ended`
  24: list<NodeReport> nodes,
  25: list<RoundReport> finished,                // from rounds_known + 1 on; perhaps not yet all
  26: common.Digest job_digest                   // of what decides its bits: another job may have the same id later
}

/** What is to become of a job. */
enum JobCommand { UNKNOWN = 0, CANCEL = 1, PAUSE = 2, RESUME = 3 }

/** Returns once every node has acknowledged it, or after wait_ms. */
struct ControlJobRequest {
  1: string job_id,
  2: JobCommand command,
  3: i32 wait_ms,        // at most 1000
  4: common.CallId call_id
}

struct ControlJobResponse {
  1: string job_id,   // echo
  2: JobState state,  // after the call
  3: string asked     // as in JobStatus
}

/** Which nodes a job's tasks go to: all, by fair shares of their slots, or those of its own. */
enum SchedulingMode { UNKNOWN = 0, GLOBAL = 1, LOCAL = 2 }

/** What a list of jobs shows of each; as in JobStatus, if nothing else is said. */
struct JobSummary {
  1: string job_id,
  2: string kind,
  3: JobState state,
  4: i32 priority,                       // as in SubmitJobRequest
  5: i32 weight,                         // as in SubmitJobRequest
  6: SchedulingMode scheduling,          // of all jobs
  7: optional PredictionStatus prediction,
  8: i32 round,                          // the last finished one
  9: i32 rounds,
  10: i32 shards,
  11: optional double validation_error,  // of the last validated round
  12: bool exact,
  13: optional string registered,
  14: i64 tasks,                         // results that counted
  15: i64 submitted (format = "time"),
  16: i64 ended (format = "time"),
  17: optional double seconds,
  18: string reason,
  19: string message,                    // before the end, its notice
  20: map<string, double> metric         // one by its name, if known: the validation error, at the end the one that decides
}

struct ListJobsRequest {
  1: i32 limit,         // the newest so many; 0: all
  2: i32 skip           // leaves out the first so many, which earlier answers had
}

struct ListJobsResponse {
  1: list<JobSummary> jobs,  // newest first
  2: bool more               // an answer cannot hold all: ask again for the rest
}

struct GetJobRequest {
  1: string job_id
}

struct GetJobResponse {
  1: JobStatus status,                 // without reports of rounds; `round` is the last finished one
  2: JobSpecification specification,
  3: list<i64> shard_rows,             // one a training shard
  4: string model,                     // as in SubmitJobRequest
  5: i32 priority,                     // as in SubmitJobRequest
  6: i32 weight                        // as in SubmitJobRequest
}

struct ExplainJobRequest {
  1: string job_id
}

/** A node, as a job sees it. */
struct NodeExplanation {
  1: string node,                  // host:port
  2: i32 offers,                   // of the job, not answered
  3: i32 queued,                   // tasks of the job that wait for a slot of this node
  4: i64 tasks,                    // results that counted
  5: string reason,                // why it has no offers: failed, suspect, left, not_running,
                                   // set_aside, slots_taken, nothing_waits, no_room, refused,
                                   // kept_for_suspect, other_jobs_node, diverged, policy or ended
  6: string message,               // what it has, or the reason, for people
  7: optional double recent_share  // of the slot time that the node worked lately, 0 to 1; none if
                                   // it did not, or the job does not run
}

struct ExplainJobResponse {
  1: string job_id,                // echo
  2: JobState state,
  3: SchedulingMode scheduling,
  4: i32 waiting,                  // tasks, cut already, that no node was picked for
  5: list<NodeExplanation> nodes,  // in order of arrival; those that an answer holds
  6: string kind                   // training, ensemble, search or prediction
}

/** Returns once the mode is durable. */
struct SetSchedulingRequest {
  1: SchedulingMode mode,
  2: common.CallId call_id
}

struct SetSchedulingResponse {
  1: SchedulingMode mode  // echo
}

struct GetSchedulingRequest {
}

struct GetSchedulingResponse {
  1: SchedulingMode mode
}

/** Something that happened to a job. */
struct JobEvent {
  1: i64 sequence,               // rises within the job, from 1
  2: i64 time (format = "time"),
  3: string level,               // info or warning
  4: string event,               // task_failed, round_finished, ...
  5: optional i32 round,         // from 1
  6: optional i32 shard,         // from 1
  7: optional i64 attempt,       // which offer of its task in this round, from 1
  8: optional string node,       // host:port
  9: optional string reason,     // a code: connection_lost, invalid_result, ...
  10: optional string message    // for people
}

struct JobLogsRequest {
  1: string job_id,
  2: i64 after,       // events with a higher sequence, at most 1000 of them
  3: i32 wait_ms,     // for one to come, unless the job has ended; at most 1000
  4: i32 last         // only the last so many of them; 0: from the first on
}

struct JobLogsResponse {
  1: list<JobEvent> events,           // in order
  2: bool ended,                      // the job has, and these are its last
  3: i64 submitted (format = "time")  // as in JobStatus: another job may have the same id later
}

/** Asks a prediction job for what it knows of rows, in their order. May be sent again: it changes
    nothing. */
struct JobPredictionsRequest {
  1: string job_id,
  2: i64 first_row,   // from 0
  3: i32 rows_max,    // 1 to 65536; more count as 65536
  4: i32 wait_ms,     // for a prediction, unless the job has ended; at most 1000
  5: bool has_all     // with first_row at the end: the caller has kept all, so that the job may go before others
}

struct JobPredictionsResponse {
  1: i64 first_row,                   // echo
  2: i32 rows,                        // at most rows_max; 0: none in time, or the job has ended without them
  3: binary classes,                  // as in PredictRowsResponse
  4: binary values,
  5: bool ended,                      // the job has, and no predictions follow these
  6: i64 submitted (format = "time")  // as in JobLogsResponse
}

/** Gives the batches of a prediction job that no node has yet another size. */
struct SetBatchRowsRequest {
  1: string job_id,
  2: i32 batch_rows,  // as in PredictionPlan
  3: common.CallId call_id
}

struct SetBatchRowsResponse {
  1: string job_id    // echo
}

/** Of durations, in seconds. Quantiles are within 2 %. Of no durations there are none. */
struct DurationStatistics {
  1: optional double mean,
  2: optional double sd,     // standard deviation of a sample
  3: optional double p50,
  4: optional double p90,
  5: optional double p95,
  6: optional double p99
}

/** Of queries that were answered. */
struct QueryStatistics {
  1: i64 queries,
  2: i64 rows,
  3: double seconds,                      // from when the first query came to the last answer
  4: double queries_per_second,           // over the last 10 s, or since the first query came
  5: double rows_per_second,              // over the last 10 s, or since the first query came
  6: DurationStatistics queue_seconds,    // from when it could go to a node until it went
  7: DurationStatistics compute_seconds,  // as the node measured it
  8: DurationStatistics total_seconds     // from when it could go to a node to the answer
}

struct JobStatisticsRequest {
  1: string job_id
}

/** Its queries are its tasks. */
struct JobStatisticsResponse {
  1: string job_id,                   // echo
  2: JobState state,
  3: string kind,                     // training, ensemble, search or prediction
  4: optional QueryStatistics tasks   // since the coordinator's start or, of a job that has ended,
                                      // since the start before its end; absent: not kept
}

/** Deletes a job that has ended, and what only it needed. */
struct DeleteJobRequest {
  1: string job_id,
  2: common.CallId call_id
}

struct DeleteJobResponse {
  1: string job_id  // echo
}

/** Applies the retention rule: ended jobs beyond those to keep, and files that no job needs. */
struct CollectGarbageRequest {
  1: bool dry_run,      // tell, and remove nothing
  2: i32 keep_jobs = -1,   // ended jobs to keep; -1: as the coordinator was told
  3: i64 keep_for_ms = -1,  // ended jobs younger than this stay; -1: as the coordinator was told
  4: common.CallId call_id  // once a try has removed jobs, later ones remove only files
}

struct CollectGarbageResponse {
  1: list<string> jobs,   // removed, oldest first
  2: list<string> files,  // removed, by their names in the state folder
  3: i64 bytes,           // of all removed files
  4: i64 more_jobs,       // removed, which the answer could not hold
  5: i64 more_files,      // removed, which the answer could not hold
  6: bool dry_run,        // echo: nothing was removed
  7: i64 folder_bytes,    // what the state folder took before
  8: bool unfinished      // time ran out, or something could not be removed: call again
}

/** A number or choice of a recipe of training. */
struct NamedValue {
  1: string name,
  2: string value
}

/** The validation error of one round. */
struct RoundError {
  1: i32 round,               // from 1
  2: double validation_error  // as in RoundReport
}

/** Rows of one class that a model put in another, or in their own. */
struct ConfusionCount {
  1: i32 label,      // what they are
  2: i32 predicted,  // what the model says
  3: i64 rows        // at least 1
}

/** A confusion matrix over the validation rows. */
struct Confusion {
  1: i32 classes,
  2: list<ConfusionCount> counts  // above 0 only, ascending by label and predicted
}

/** One entry of the history of a model's aliases. Thrift keeps two of its names for itself. */
struct AliasMove {
  1: i64 time (format = "time"),
  2: string alias_name (name = "alias"),        // empty for a deletion
  3: optional i64 from_version (name = "from"),
  4: optional i64 to,
  5: string change                              // registered, promoted, forced, rolled_back or deleted
}

/** One version of a named model, and the history of the model. */
struct ModelDetails {
  1: string model,
  2: i64 version,                             // from 1
  3: list<string> aliases,                    // that stand for it, by name
  4: i64 created (format = "time"),
  5: optional double validation_error,        // of `round`
  6: list<i32> topology,                      // units of each layer, from the features to the classes
  7: string activation,                       // relu, tanh, sigmoid or ml-py
  23: string objective,                       // cross-entropy or squared-error
  8: string precision,                        // float or double
  9: bool standardized,                       // the file has a mean and a deviation of each feature
  10: list<string> labels,                    // of the classes, in order of their index
  11: common.Digest file_sha256,              // of the model file (safetensors), for getBlob
  12: i64 file_bytes,
  13: common.Digest parameters_sha256,        // of the file's data section
  14: string job_id,                          // empty: imported
  15: optional common.Digest job_digest,      // none if imported
  16: optional common.Digest data_sha256,     // over the training shards' digests, in order; none: unknown
  17: i32 round,                              // whose weights these are; 0: unknown
  18: i64 seed,                               // its 64 bits
  19: list<NamedValue> rule,                  // of the training
  20: list<RoundError> errors,                // of validated rounds, ascending
  21: optional Confusion confusion,           // of `round`
  24: i32 members,                            // networks, whose answers are averaged
  25: bool has_encoder,                       // in its file: it takes tables
  26: map<string, double> metrics,            // of `round`: accuracy, log_loss, auc, ...; rmse, mae, r2
  27: string metric,                          // the one that decides
  28: optional common.Digest validation_rows, // as in TrainingPlan
  29: string doubt,                           // why it did not become champion by itself, for people
  22: list<AliasMove> history                 // oldest first
}

/** What a list of models shows of one version. */
struct ModelSummary {
  1: string model,
  2: i64 version,
  3: list<string> aliases,              // that stand for it, by name
  4: i32 versions,                      // of the model
  5: optional double validation_error,
  6: string topology,                   // 16-24-26
  7: string optimizer,                  // empty: unknown
  8: string job_id,                     // empty: imported
  9: i64 created (format = "time"),
  10: map<string, double> metric        // the one that decides, by its name, if known
}

struct ListModelsRequest {
  1: string model,  // its versions; empty: the champion of each model
  2: i32 skip       // as in ListJobsRequest
}

struct ListModelsResponse {
  1: list<ModelSummary> models,  // by name, or newest first
  2: bool more                   // as in ListJobsResponse
}

struct GetModelRequest {
  1: string reference  // NAME, NAME@VERSION or NAME@ALIAS
}

struct GetModelResponse {
  1: ModelDetails model
}

struct ModelStatisticsRequest {
  1: string reference  // NAME, NAME@VERSION or NAME@ALIAS
}

/** Of one version, since the coordinator's start. */
struct ModelStatisticsResponse {
  1: string model,
  2: i64 version,
  3: QueryStatistics requests,  // for predictions at once
  4: QueryStatistics batches    // of prediction jobs
}

/** Registers a model file that was put. A file that was imported before is the same version. */
struct ImportModelRequest {
  1: string model,
  2: common.BlobRef file,
  3: common.CallId call_id
}

struct ImportModelResponse {
  1: string model,  // echo
  2: i64 version
}

/** Two versions measured on the same rows, by the metric of the one that is to be promoted. */
struct Remeasurement {
  1: i64 against,   // the version that the alias stands for
  2: double ours,   // of the version that is to be promoted
  3: double theirs  // of `against`
}

/** Points an alias at a version. */
struct PromoteModelRequest {
  1: string reference,  // NAME@VERSION or NAME@ALIAS
  2: string alias_name = "champion",  // champion, or any other
  3: bool force,        // even if its validation error is not lower than the present one's
  4: common.CallId call_id,
  5: optional Remeasurement measured  // needed unless both were validated on the same rows; who
                                      // sends it has seen that the version is no worse by the
                                      // metric of the present one, too
}

struct PromoteModelResponse {
  1: string reference,  // echo
  2: AliasMove move     // from the version to itself: it stood for that one already
}

/** Points an alias at the version that it stood for before. */
struct RollbackModelRequest {
  1: string model,
  2: string alias_name = "champion",
  3: i64 from_version,  // that the alias stands for
  4: common.CallId call_id
}

struct RollbackModelResponse {
  1: string model,     // echo
  2: AliasMove move
}

struct DeleteModelRequest {
  1: string model,
  2: i64 version,  // 0: all of them
  3: common.CallId call_id
}

struct DeleteModelResponse {
  1: string model  // echo
}

/** How a node stands. */
enum NodeState { UNKNOWN = 0, ALIVE = 1, SUSPECT = 2, FAILED = 3, LEFT = 4 }

/** Who told the coordinator of a node. */
enum NodeSource { UNKNOWN = 0, LISTED = 1, JOINED = 2, ADDED = 3 }

/** A task that a node has. */
struct NodeTask {
  1: string job_id,
  2: string kind,     // of the job: training, ensemble, search or prediction
  3: i32 round,       // from 1
  4: i32 shard,       // of the round, from 1; of a prediction job the batch
  5: bool begun,      // the node has said so; else it was offered the task
  6: double seconds   // since the offer
}

struct NodeStatus {
  1: string node,                              // host:port
  2: NodeState state,
  3: NodeSource source,                        // the node list, the node itself, or a client
  4: string trouble,                           // why it takes no tasks or does not predict, if so, for people
  5: string incarnation,                       // of the process that was last heard of
  6: i32 slots,
  7: i32 running,                              // offers out
  8: optional double heard_seconds_ago,        // none: never
  9: double uptime_seconds,                    // of its process
  10: i64 tasks,                               // results that counted
  11: i64 refused,                             // offers refused by simulated load
  12: i64 failed,                              // offers that ended in a fault of the node
  13: i64 copies,                              // offers that doubled those of a straggler
  14: i64 heartbeats_missed,
  15: i64 false_suspicions,                    // it was suspect or failed, and the same process came back
  16: i64 bytes_sent,                          // to the node, since the coordinator's start
  17: i64 bytes_received,                      // from the node, since the coordinator's start
  18: i64 member_since (format = "time"),      // at the earliest the coordinator's start
  19: optional double last_query_seconds_ago,  // a task with a result that counted, or predictions
  21: double load_probability,                 // share of its offers that simulated load meets
  20: list<NodeTask> doing                     // the tasks that it has now
}

/** A node announces itself, again until it is acknowledged. */
struct JoinRequest {
  1: string host,          // where the coordinator reaches it
  2: i32 port,
  3: string incarnation    // as in its hello
}

struct JoinResponse {
  1: bool accepted,
  2: string message,         // why not, for people
  3: string coordinator_id,  // whose heartbeats will come
  4: i64 heartbeat_interval_ms = 1000
}

struct AddNodeRequest {
  1: string host,
  2: i32 port,
  3: common.CallId call_id
}

struct AddNodeResponse {
  1: NodeStatus node
}

/** Takes a node out: it finishes what it does and gets no more. */
struct RemoveNodeRequest {
  1: string host,
  2: i32 port,
  3: i32 wait_ms,  // for its tasks, at most 1000
  4: common.CallId call_id
}

struct RemoveNodeResponse {
  1: NodeStatus node
}

struct ListNodesRequest {
  1: i32 skip   // as in ListJobsRequest
}

struct ListNodesResponse {
  1: list<NodeStatus> nodes,  // in order of arrival
  2: bool more                // as in ListJobsResponse
}

struct GetCoordinatorRequest {
}

/** How the coordinator itself stands. */
struct CoordinatorStatus {
  1: string version,          // of the program
  2: double uptime_seconds,
  3: string policy,           // its name
  4: i64 epoch,               // starts of the state folder so far
  5: i64 folder_bytes,        // what the state folder takes; if it has very many files, some seconds ago
  6: map<string, i32> jobs,   // how many there are in each state
  7: map<string, i32> nodes   // how many there are in each state
}

/** Whose faults are meant. */
enum FaultScope { UNKNOWN = 0, NODE = 1, ALL_NODES = 2, COORDINATOR = 3 }

/** Why a process did not do as it was told: a code, spelled as those of other reasons. */
enum FaultProblem {
  NONE = 0,
  NOT_ENABLED = 1,  // it was not started with --enable-fault-injection
  UNREACHABLE = 2   // the node does not answer
} (separator = "_")

/** The faults of one process. */
struct FaultReport {
  1: string server,                         // host:port of the node, or "coordinator"
  2: optional common.FaultSettings faults,  // as in FaultState, unless there is a problem
  3: optional common.FaultCounts injected,  // as in FaultState, unless there is a problem
  4: FaultProblem reason,
  5: string problem                         // the reason, for people
}

/** Replaces all faults that a process injects; settings without any clear them. */
struct SetFaultsRequest {
  1: FaultScope scope,
  2: string host,                  // NODE
  3: i32 port,                     // NODE
  4: common.FaultSettings faults,  // COORDINATOR: neither corrupt nor slow
  5: common.CallId call_id         // known until the coordinator ends, as its own faults are
}

struct SetFaultsResponse {
  1: list<FaultReport> reports  // of all processes meant, in order of arrival
}

struct ListFaultsRequest {
}

struct ListFaultsResponse {
  1: list<FaultReport> reports  // nodes in order of arrival, then the coordinator
}

/** What a model takes and says. */
struct ServedModelRequest {
  1: string model  // NAME, NAME@VERSION or NAME@ALIAS
}

struct ServedModelResponse {
  1: string model,         // its name
  2: i32 version,
  3: i32 features,         // of a row
  4: list<string> labels,  // the original label of each class
  5: common.BlobRef file,  // the model file (safetensors)
  6: i32 amounts,          // that it tells of each row instead of a class; 0: it tells classes
  7: i32 probabilities,    // that it tells of each row: one for each class; 0: that of its class alone
  8: bool has_encoder,     // features are what the encoder in its file makes of a table
  9: bool stand_in         // a name alone was asked for, which has no champion: this is its newest version
}

/** Asks for the classes of rows. May be sent again: it changes nothing. */
struct PredictRequest {
  1: string model,      // as in ServedModelRequest
  2: common.Rows rows
}

struct PredictResponse {
  1: string model,       // whose answer this is
  2: i32 version,
  3: binary classes,     // as in PredictRowsResponse
  4: binary values,
  5: i64 queue_ns,       // waited for a node, perhaps together with other requests
  6: i64 compute_ns,     // in the node's kernel, for all that were sent together
  7: common.Digest file  // of the model file: another model may have the same name later
}

/** What a user may do: look and predict; also train, change and read data; also manage users. */
enum UserRole { UNKNOWN = 0, VIEWER = 1, OPERATOR = 2, ADMIN = 3 }

/** Somebody who signs in at the page. */
struct User {
  1: string name,
  2: UserRole role,
  3: i64 created (format = "time")
}

/** May be sent again: a user with this role and password is the same one. */
struct AddUserRequest {
  1: string name,      // 1 to 64 letters, digits and - _ . @
  2: string password,  // 8 to 1024 bytes
  3: UserRole role,    // if none is given, admin for the first user and viewer for others
  4: common.CallId call_id
}

struct ChangeUserRequest {
  1: string name,
  2: UserRole role,             // stays if none is given
  3: optional string password,  // a new one ends his sessions
  4: common.CallId call_id
}

/** His sessions and tokens end with him. */
struct DeleteUserRequest {
  1: string name,
  2: common.CallId call_id
}

struct ListUsersRequest {
}

struct ListUsersResponse {
  1: list<User> users  // by name
}

service CoordinatorService {
  common.HelloResponse hello(1: common.HelloRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  SubmitJobResponse submitJob(1: SubmitJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.Unavailable unavailable, 4: common.NotFound missing,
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
  ExplainJobResponse explainJob(1: ExplainJobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  SetSchedulingResponse setScheduling(1: SetSchedulingRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.Unavailable unavailable, 4: common.NotFound missing,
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
              3: common.Unavailable unavailable, 4: common.NotFound missing,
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
              3: common.Unavailable unavailable, 4: common.NotFound missing,
              5: common.NotAllowed refused),
  AddNodeResponse addNode(1: AddNodeRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.Unavailable unavailable, 4: common.NotFound missing,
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
              3: common.Unavailable unavailable, 4: common.NotFound missing,
              5: common.NotAllowed refused),
  common.GetBlobResponse getBlob(1: common.GetBlobRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  ServedModelResponse servedModel(1: ServedModelRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused),
  PredictResponse predict(1: PredictRequest request)
      throws (1: common.InvalidRequest invalid, 2: common.Internal internal,
              3: common.NotFound missing, 4: common.Unavailable unavailable,
              5: common.NotAllowed refused)
}
