// What the coordinator's HTTP API takes and gives besides the structs of coordinator.thrift. Paths are
// in src/coordinator/web/routes; /openapi.json is made of both.
include "coordinator.thrift"

namespace cpp gradmill.wire

/** A request or an answer that has nothing to say. */
struct Nothing {
}

/** Why a request came to nothing, by RFC 9457. */
struct Problem {
  1: string title,  // of the status
  2: i32 status,
  3: string detail  // one line for people, as the command line has it
}

/** Asks for a part of a list. What is added or removed meanwhile moves nothing else to another page. */
struct PageRequest {
  1: i32 limit = 50,  // 1 to 1000
  2: string cursor    // next_cursor of the page before; empty for the first
}

struct VersionPageRequest {
  1: string model,
  2: i32 limit = 50,  // 1 to 1000
  3: string cursor    // next_cursor of the page before; empty for the first
}

struct JobPage {
  1: list<coordinator.JobSummary> jobs,  // newest first
  2: optional string next_cursor         // none on the last page
}

struct ModelPage {
  1: list<coordinator.ModelSummary> models,  // by name, or versions newest first
  2: optional string next_cursor             // none on the last page
}

struct NodePage {
  1: list<coordinator.NodeStatus> nodes,  // by address
  2: optional string next_cursor          // none on the last page
}

struct UserPage {
  1: list<coordinator.User> users,  // by name
  2: optional string next_cursor    // none on the last page
}

/** A table that was uploaded. */
struct DataFile {
  1: string data_id,  // the same for the same name and content
  2: string name,
  3: i64 bytes,
  4: i64 uploaded (format = "time")
}

struct DataPage {
  1: list<DataFile> data,         // newest first
  2: optional string next_cursor  // none on the last page
}

struct UploadRequest {
  1: string name = "table.csv"  // of the file; models are called after it
}

struct DataRequest {
  1: string data_id
}

enum LearningTask { UNKNOWN = 0, CLASSIFICATION = 1, REGRESSION = 2 }

/** What a column can be told to be. */
enum ColumnWish { UNKNOWN = 0, NUMBER = 1, CATEGORY = 2 }

/** Corrections of what is found out about a table. Columns go by name, or by number from 1. */
struct ColumnWishes {
  1: string label,                   // as --label: what is to be learnt
  2: list<string> ignore,            // as --ignore: columns to leave out
  3: map<string, ColumnWish> types,  // as --as: what columns are
  4: LearningTask task,              // as --task
  5: string weight                   // as --weight: the column that says how much each row counts
}

struct DescribeDataRequest {
  1: string data_id,
  2: ColumnWishes columns
}

struct ValueCount {
  1: string value,
  2: i64 rows
}

/** What a column holds, by all of its rows. */
struct ColumnReport {
  1: string name,
  2: string type,                // number, category, date, text, identifier or constant
  3: bool used,                  // as a feature, or as what is to be learnt
  4: i64 gaps,                   // rows without a value
  5: i64 values,                 // different ones
  6: string least,               // of numbers and dates
  7: string largest,             // of numbers and dates
  8: list<ValueCount> commonest  // of all others, most rows first
}

/** What was understood of a table. */
struct TableSchema {
  1: i64 rows,
  2: LearningTask task,
  3: list<string> labels,        // the columns that are to be learnt
  4: list<ValueCount> classes,   // none in regression
  5: list<ColumnReport> columns,
  6: list<string> notes,         // what was decided
  7: list<string> warnings       // what looks wrong, and what to do about it
}

struct DataDescription {
  1: DataFile file,
  2: list<string> names,           // of all columns
  3: optional TableSchema schema,  // none if nothing can be learnt as it was asked
  4: string obstacle               // why there is no schema, for people
}

/** How much compute the recipe spends. */
enum Preset { UNKNOWN = 0, AUTO = 1, FAST = 2, ACCURATE = 3 }

/** A training as `gradmill train` makes it, with the same bits. */
struct TrainDataRequest {
  1: string job_id,             // the client's choice; the same id again is the same job; empty: a random one
  2: string data_id,
  3: ColumnWishes columns,
  4: string validation_id,      // another uploaded table, with rows to validate on
  5: string model,              // what the result is registered as; empty: as the table is called
  6: Preset preset,
  7: i32 search,                // candidates of a search; 0: none
  8: bool balanced,             // as --class-weight balanced
  9: string metric,             // that says what is best, such as auc; empty: the error
  10: i64 seed = 1,             // 0 to 4294967295
  11: i32 priority,             // -100 to 100: jobs of a higher one come first
  12: i32 weight = 1,           // 1 to 1000: shares of slot time go by it
  13: string call_id            // requests with the same one make one job, even if that is gone by the second
}

/** A prediction job over the rows of an uploaded table. */
struct PredictDataRequest {
  1: string job_id,   // the client's choice; the same id again is the same job; empty: a random one
  2: string data_id,
  3: string model,    // NAME, NAME@VERSION or NAME@ALIAS
  4: bool labelled,   // the table has the true classes, to be compared with
  5: i32 priority,    // -100 to 100: jobs of a higher one come first
  6: i32 weight = 1,  // 1 to 1000: shares of slot time go by it
  7: string call_id   // as in TrainDataRequest
}

/** The job is durable. */
struct JobAccepted {
  1: string job_id,
  2: list<string> notes,    // what was decided
  3: list<string> warnings  // what looks wrong, and what to do about it
}

struct JobChangeRequest {
  1: string job_id,
  2: string call_id  // requests with the same one are one change; empty: each is its own
}

struct JobOutputRequest {
  1: string job_id,
  2: i64 first_row,      // from 0
  3: i32 rows_max = 1000,  // 1 to 65536
  4: bool has_all        // with first_row at the end: the caller has kept all, so that the job may go before others
}

/** The first target of validation rows, which the networks that tell it have not learnt from: an even
    sample of about 1000 at most. */
struct Residuals {
  1: list<double> actual,
  2: list<double> predicted
}

/** What became of an offer. */
enum OfferOutcome { UNKNOWN = 0, RUNNING = 1, DONE = 2, REFUSED = 3, FAILED = 4, CANCELLED = 5 }

/** One offer of a task to a node. Durations are seconds. */
struct TaskSpan {
  1: string job_id,
  2: string node,          // host:port
  3: i32 round,            // from 1
  4: i32 shard,            // from 1
  5: double start,         // of the offer, in seconds since the coordinator's start
  6: double seconds,       // from the offer to its end, or until now; what is not compute or delay is transfer
  7: double queued,        // before the offer, since the task could go to a node
  8: double compute,       // on the node
  9: double delay,         // waiting on the node, for simulated load
  10: OfferOutcome outcome,
  11: string reason,       // why it came to nothing: connection_lost, invalid_result, ...
  12: bool repeated        // an earlier offer of the task failed
}

struct TimelineRequest {
  1: string job_id,    // empty: all jobs
  2: i32 limit = 200   // the newest so many, 1 to 1000
}

/** Kept in memory, of the last 64 jobs since the coordinator's start. */
struct Timeline {
  1: list<TaskSpan> spans  // by their start
}

/** A column that a model takes. */
struct ModelColumn {
  1: string name,
  2: string type,          // number, category or date
  3: list<string> values,  // of a category: those that the model knows
  4: string typical,       // a value to begin with, as a table would have it
  5: list<double> range    // of a number: the least and the largest in training, if the model has them
}

/** What a model takes and tells. */
struct ModelColumns {
  1: string model,
  2: i64 version,
  3: list<ModelColumn> columns,
  4: list<string> targets,  // the columns that it tells
  5: list<string> labels    // of the classes; none where it tells amounts
}

enum FileFormat { UNKNOWN = 0, SAFETENSORS = 1, NPZ = 2, ONNX = 3 }

struct ModelFileRequest {
  1: string model,      // NAME, NAME@VERSION or NAME@ALIAS
  2: FileFormat format  // safetensors if none is given
}

struct NodeRequest {
  1: string node,    // host:port
  2: string call_id  // requests with the same one are one change; empty: each is its own
}

struct PolicyChoice {
  1: string policy  // random, load-balancing or round-robin
}

struct FaultPresetRequest {
  1: string node,   // host:port; empty: all nodes
  2: string preset  // none, or to drop requests and replies: low 0.03, mid 0.3, high 0.9
}

struct EventsRequest {
  1: i64 since,       // seq of the last event that the client has; the header Last-Event-ID wins
  2: string topics,   // of jobs, nodes and models, with commas between; empty: all
  3: string job_id    // only the events of this job, and an end once it has ended
}

struct HealthRequest {
  1: bool verbose  // a line for each check
}

struct VersionRequest {
  1: string model,
  2: string version  // a number or an alias
}

// The following are spelled as the Open Inference Protocol has them.

struct InferenceServer {
  1: string name,
  2: string version,
  3: list<string> extensions
}

struct InferenceHealth {
  1: string name,
  2: bool live,
  3: bool ready  // a node is there to predict
}

struct TensorMetadata {
  1: string name,
  2: string datatype,  // inputs take the others too, and dates also as text
  3: list<i64> shape   // -1 stands for the rows
}

struct InferenceModel {
  1: string name,
  2: list<string> versions,
  3: string platform,
  4: list<TensorMetadata> inputs,  // as the model has them in ONNX
  5: list<TensorMetadata> outputs
}

struct InferenceCounts {
  1: string name,
  2: string version,
  3: i64 inference_count,                           // rows
  4: map<string, map<string, i64>> inference_stats  // count and ns of success, queue and compute_infer
}

struct InferenceStatistics {
  1: list<InferenceCounts> model_stats
}

struct LoginRequest {
  1: string name,
  2: string password
}

/** Who the caller is. */
struct Session {
  1: optional string user,        // none: nobody is signed in
  2: coordinator.UserRole role,   // none: the caller has to sign in
  3: bool has_users               // without any, whoever may use the page may do everything
}

struct PasswordRequest {
  1: string old_password,
  2: string password
}

/** An API token, without its secret. */
struct Token {
  1: string token_id,
  2: string user,
  3: string name,                // what it is for
  4: coordinator.UserRole role,  // it never may do more than its user
  5: i64 created (format = "time"),
  6: i64 expires (format = "time")
}

struct AddTokenRequest {
  1: string name,                // what it is for
  2: coordinator.UserRole role,  // that of the caller if none is given
  3: i64 seconds = 7776000       // for which it holds, at most ten years
}

struct NewToken {
  1: Token token,
  2: string secret  // a JWT for `Authorization: Bearer`; it is shown this once
}

struct TokenPage {
  1: list<Token> tokens,          // the caller's; an admin gets those of all users
  2: optional string next_cursor  // none on the last page
}

struct TokenRequest {
  1: string token_id
}

/** Who changed what, or tried to. */
struct AuditEntry {
  1: i64 time (format = "time"),
  2: string user,     // empty: nobody had to say who he is
  3: string address,  // where the request came from
  4: string action,   // the name of the operation
  5: string subject,  // the job, model, node or user that it was about
  6: string failure   // empty: it was done
}

struct AuditPage {
  1: list<AuditEntry> entries,    // newest first
  2: optional string next_cursor  // none on the last page
}

/** A user as the state folder has him; never part of an answer. */
struct StoredUser {
  1: coordinator.User user,
  2: string password_hash,  // Argon2id, as libsodium spells it
  3: list<Token> tokens,
  4: list<Token> sessions
}

/** A user was added, changed or deleted by a call that may come again. Never part of an answer. */
struct StoredUserChange {
  1: string call_id,
  2: i64 made_ms,           // since 1970
  3: string password_hash,  // if the call had a password
  4: coordinator.User answer
}

/** Never part of an answer. */
struct StoredAccounts {
  1: string signing_key,  // PEM
  2: map<string, StoredUser> users,
  3: list<StoredUserChange> changes  // oldest first
}
