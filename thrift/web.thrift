// Request and response types of the HTTP API, in addition to those in coordinator.thrift.
// /openapi.json is generated from these types, their comments and the routes in
// src/coordinator/api/routes.
include "common.thrift"
include "coordinator.thrift"

namespace cpp gradmill.wire

/** An empty request or response. */
struct Nothing {
}

/** An error response in the RFC 9457 problem details format. */
struct Problem {
  1: string title,  // The reason phrase of the HTTP status.
  2: i32 status,
  3: string detail,  // A one-line explanation.
  4: optional common.Diagnostic diagnostic  // The structure of `detail`, if it is classified.
}

/**
 * Requests one page of a list. Concurrent insertions and deletions do not shift other entries
 * between pages.
 */
struct PageRequest {
  1: i32 limit = 50,  // Maximum number of entries, from 1 to 1000.
  2: string cursor    // The previous page's `next_cursor`; empty for the first page.
}

struct VersionPageRequest {
  1: string model,
  2: i32 limit = 50,  // Maximum number of entries, from 1 to 1000.
  3: string cursor    // The previous page's `next_cursor`; empty for the first page.
}

struct JobPage {
  1: list<coordinator.JobSummary> jobs,  // Sorted newest first.
  2: optional string next_cursor         // Cursor of the next page; null on the last page.
}

struct ModelPage {
  1: list<coordinator.ModelSummary> models,  // Models sorted by name, or versions newest first.
  2: optional string next_cursor             // Cursor of the next page; null on the last page.
}

struct NodePage {
  1: list<coordinator.NodeStatus> nodes,  // Sorted by address.
  2: optional string next_cursor          // Cursor of the next page; null on the last page.
}

struct UserPage {
  1: list<coordinator.User> users,  // Sorted by name.
  2: optional string next_cursor    // Cursor of the next page; null on the last page.
}

/** A table in the file store. */
struct DataFile {
  1: string data_id,  // The stored file, as store:NAME@VERSION.
  2: string name,
  3: i64 bytes,
  4: i64 uploaded (format = "time")
}

struct DataPage {
  1: list<DataFile> data,         // The newest version of each file, sorted by name.
  2: optional string next_cursor  // Cursor of the next page; null on the last page.
}

struct UploadRequest {
  1: string name = "table.csv"  // The file name, from which the default model name is derived.
}

struct FileChangeRequest {
  1: string name,    // The file name. In a URL path, write each slash as %2F.
  2: string call_id  // Optional idempotency key. Requests with the same key are applied once.
}

struct DeleteFileRequest {
  1: string name,     // The file name. In a URL path, write each slash as %2F.
  2: string call_id,  // Optional idempotency key. Requests with the same key are applied once.
  3: i64 version      // The version to delete; 0 deletes all versions.
}

struct DataRequest {
  1: string data_id  // A stored file, as store:NAME or store:NAME@VERSION.
}

enum LearningTask { UNKNOWN = 0, CLASSIFICATION = 1, REGRESSION = 2 }

struct DescribeDataRequest {
  1: string data_id,              // A table, or store:PREFIX/ with IDX files or a folder of
                                  // images per class.
  2: map<string, string> options  // The column and file format options; see TrainDataRequest.
}

struct ValueCount {
  1: string value,
  2: i64 rows
}

/** Summary statistics of a column, computed over all rows. */
struct ColumnReport {
  1: string name,
  2: string type,                // One of number, category, date, text, identifier or constant.
  3: bool used,                  // True if the column is used as a feature or a label.
  4: i64 missing,                // Number of missing values.
  5: i64 values,                 // Number of distinct values.
  6: string minimum,             // The minimum of a numeric or date column.
  7: string maximum,             // The maximum of a numeric or date column.
  8: list<ValueCount> most_frequent  // For other columns, the most frequent values in descending
                                     // order.
}

/** The inferred schema of a table. */
struct TableSchema {
  1: i64 rows,
  2: LearningTask task,
  3: list<string> labels,       // Names of the label columns.
  4: list<ValueCount> classes,  // The classes and their row counts; empty for regression.
  5: list<ColumnReport> columns,
  6: list<common.Diagnostic> notes,        // Describes the choices that were made automatically.
  7: list<common.Diagnostic> warnings      // Likely problems with the data, and suggested fixes.
}

struct DataDescription {
  1: DataFile file,                // Of a folder, only `data_id` and `name`.
  6: string model,                 // The default name of a model that is trained on this data.
  2: list<string> names,           // Names of all columns of a table.
  3: optional TableSchema schema,  // Null if the table cannot be trained on with these options.
  4: optional common.Diagnostic error,  // Why `schema` is null.
  7: map<string, list<i64>> histograms,  // By numeric or date column, the rows in equally wide
                                   // bins from its minimum to its maximum.
  5: list<list<string>> preview    // The first 10 rows as parsed, in the order of `names`. Missing
                                   // values are empty, and long texts are truncated.
}

/** Trains a model on an uploaded table. The result is bit-identical to that of `gradmill train`. */
struct TrainDataRequest {
  1: string job_id,         // Chosen by the client, or random if empty. Resubmitting an ID refers
                            // to the existing job.
  2: string data_id,        // A table, as store:NAME or store:NAME@VERSION; or store:PREFIX/,
                            // which holds tables, IDX files or a folder of images per class.
  3: map<string, string> options,  // In JSON, each training option is a field of its own.
  4: string validation_id,  // Other stored data to use as the validation set.
  5: string model,          // The name under which to register the model. Defaults to the name of
                            // the table or folder; flowers/train/ gives flowers.
  11: i32 priority,         // From -100 to 100. Jobs with a higher priority are scheduled first.
  12: i32 weight = 1,       // Fair-share weight, from 1 to 1000. Slot time is divided in proportion
                            // to it.
  13: string call_id,       // Idempotency key. A retry does not rerun the job, even if the job has
                            // since been deleted.
  14: optional list<string> nodes,  // Run only on these nodes, given by name or host:port.
  20: string name,          // A readable name for the run. By default, one is chosen.
  21: list<string> tags,    // Up to 20 distinct tags.
  22: string note
}

/** Points an alias at a version, unless it is no better than a constant or is worse on the same rows. */
struct PromotionRequest {
  1: string reference,                // The candidate, as NAME@VERSION or NAME@ALIAS.
  2: string alias_name = "champion",  // The alias to move.
  3: bool force,                      // Promote without comparing the versions.
  4: string validation_id,            // Labelled data to compare on: a table as store:NAME[@VERSION],
                                      // or images as store:PREFIX/. By default, the scores from
                                      // training are compared.
  5: common.CallId call_id            // Optional idempotency key.
}

struct PromotionResult {
  1: string reference,            // Copied from the request.
  2: coordinator.AliasMove move,  // Its two versions are equal if the alias did not have to move.
  3: list<string> notes,          // The scores of both versions, if they were compared.
  4: list<common.Diagnostic> warnings  // Has the code not_comparable if they could not be.
}

/** Starts a batch prediction job on an uploaded table. */
struct PredictDataRequest {
  1: string job_id,   // Chosen by the client, or random if empty. Resubmitting an ID refers to the
                      // existing job.
  2: string data_id,  // A file, as store:NAME or store:NAME@VERSION, images, as store:PREFIX/, or
                      // a table in a bucket, as s3://BUCKET/KEY or s3://BUCKET/PREFIX/.
  3: string model,    // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
  4: bool labelled,   // True if the table includes the actual classes, for measuring accuracy.
  5: i32 priority,    // From -100 to 100. Jobs with a higher priority are scheduled first.
  6: i32 weight = 1,  // Fair-share weight, from 1 to 1000. Slot time is divided in proportion to
                      // it.
  7: string call_id,  // Idempotency key. A retry does not rerun the job, even if the job has since
                      // been deleted.
  8: optional list<string> nodes,  // Run only on these nodes, given by name or host:port.
  9: i32 limit,  // Predict only this many leading rows; 0 predicts all.
  10: i32 batch_size,  // Rows per task; 0 selects the default.
  11: string output,  // Makes the job write a new version of the stored file store:NAME when it
                      // succeeds. NAME ends in .csv, .parquet or .npy. With a .csv or .parquet
                      // file, `data_id` may also be a folder of tables. With s3://BUCKET/PREFIX/,
                      // the job writes parts below that empty prefix instead, and then _SUCCESS.
  12: list<string> keep,  // Input columns to copy to the output, besides identifiers.
  13: string threshold,   // For `output`, overrides the decision threshold: P, or LABEL=P.
  14: optional double interval,  // For `output`, adds prediction intervals with this coverage.
  15: i32 top,            // For `output`, lists this many most probable classes.
  20: string name,        // A readable name for the run. By default, one is chosen.
  21: list<string> tags,  // Up to 20 distinct tags.
  22: string note
}

/** Imports a pretrained model from the Hugging Face hub. */
struct ImportPretrainedRequest {
  1: string source,  // The repository, as hf:OWNER/NAME or a short name.
  2: string model,  // The name to register. Defaults to the repository's name.
  3: bool if_missing  // If training would find a registered backbone, return it and start nothing.
}

/** Confirms that a job was submitted and stored durably. */
struct JobAccepted {
  1: string job_id,
  2: list<common.Diagnostic> notes,    // Describes the choices that were made automatically.
  3: list<common.Diagnostic> warnings  // Likely problems with the data, and suggested fixes.
}

enum PreparationState { UNKNOWN = 0, RUNNING = 1, SUCCEEDED = 2, FAILED = 3 }

/** A long-running import. It is lost when the coordinator restarts. */
struct Preparation {
  1: string preparation_id,  // Empty if there was nothing to import.
  2: PreparationState state,
  3: string message,  // The current step, or the reason for the failure.
  6: string model  // After the import, the new version as NAME@VERSION.
}

/** Whether the cluster has the software to train on images, or with a text backbone. */
struct ImageTrainingCheck {
  1: string error_message,  // What is missing, and how to install it; empty if nothing is.
  2: string finetune_message,  // Likewise for fine-tuning and the small CNN.
  3: string import_message,  // Likewise for importing timm models, such as resnet18.
  4: string text_message  // Likewise for a table with a text backbone.
}

struct PreparationRequest {
  1: string preparation_id
}

struct JobItemsRequest {
  1: string job_id,
  2: i64 first_row,  // Zero-based index of the first row to consider.
  3: i32 limit = 50,  // Maximum number of entries, from 1 to 1000.
  4: bool misclassified  // Return only labelled rows that were not predicted correctly.
}

/** The prediction for one image or text. */
struct JobItem {
  1: i64 row,  // Zero-based.
  2: string name,  // The path of an image, or the beginning of a text.
  3: optional string label,  // The predicted class.
  4: optional double probability,
  5: optional string actual,  // The true class, if the model knows it.
  6: optional string error  // Why the item has no prediction.
}

struct JobItemPage {
  1: common.InputKind input,
  2: list<JobItem> items,
  3: optional i64 next_row  // Where to continue; null if the job has ended and no rows follow.
}

struct JobImageRequest {
  1: string job_id,
  2: i64 row  // Zero-based.
}

struct PredictModelRequest {
  1: string model,  // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
  2: string node,   // Predict only on these nodes: comma-separated names or host:port addresses.
  3: string threshold  // Overrides the decision threshold: P for the positive class, or LABEL=P.
}

struct PredictionQuery {
  1: string model,  // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
  2: string node,   // Predict only on these nodes: comma-separated names or host:port addresses.
  3: optional double interval, // Adds prediction intervals with this coverage, such as 0.9.
  4: string threshold  // Overrides the decision threshold: P for the positive class, or LABEL=P.
}

struct PredictionOptions {
  1: optional double interval, // Adds prediction intervals with this coverage, such as 0.9.
  2: string threshold  // Overrides the decision threshold: P for the positive class, or LABEL=P.
}

struct PredictVersionRequest {
  1: string model,
  2: string version,  // A version number or an alias.
  3: string node,     // Predict only on these nodes: comma-separated names or host:port addresses.
  4: string threshold  // Overrides the decision threshold: P for the positive class, or LABEL=P.
}

struct JobChangeRequest {
  1: string job_id,
  2: string call_id  // Optional idempotency key. Requests with the same key are applied once.
}

struct JobOutputRequest {
  1: string job_id,
  2: i64 first_row,        // Zero-based index of the first row to return.
  3: i32 rows_max = 1000,  // Maximum number of rows, from 1 to 65536.
  4: bool acknowledge,     // With `first_row` at the end of the output, acknowledges that the
                           // caller has saved every row. The job may then be garbage-collected
                           // early.
  5: optional double interval, // Adds prediction intervals with this coverage, such as 0.9.
  6: string threshold  // Overrides the decision threshold: P for the positive class, or LABEL=P.
}

/**
 * Actual and predicted values of the first regression target, for an evenly spaced sample of up to
 * about 1000 rows and for the rows with the most extreme residuals. Each point is the rounded mean
 * of at least three similar rows.
 */
struct Residuals {
  1: list<double> actual,
  2: list<double> predicted,
  3: i64 rows,          // The number of rows that were sampled from.
  4: bool has_extremes  // True if the 10 lowest and the 10 highest residuals are certain to be
                        // included. False for a model of version 0.3.
}

struct ClassCurvesRequest {
  1: string model,          // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
  2: optional string label  // The positive class. Defaults to the model's, or the last class.
}

struct CurvePoint {
  1: double x,
  2: double y
}

/**
 * One-vs-rest curves of a class. Each curve has at most about 150 points, rounded and sorted by x.
 */
struct ClassCurves {
  1: string label,                       // The positive class.
  2: i64 rows,                           // Number of rows evaluated.
  3: i64 positives,                      // Number of those rows that have the positive class.
  4: list<CurvePoint> roc,               // The true positive rate by false positive rate.
  5: list<CurvePoint> precision_recall,  // Precision by recall.
  6: list<CurvePoint> calibration,       // The fraction of positives by mean predicted probability,
                                         // for the non-empty bins of width 0.1.
  7: double auc,                         // The area under the ROC curve.
  8: double average_precision
}

/** How much the metric worsens when a column's values are shuffled. */
struct ColumnImportance {
  1: string name,
  2: double mean,
  3: double sd  // The standard deviation over the shuffles.
}

/** Permutation importance, measured on a sample of the training job's data. */
struct ModelImportance {
  1: string metric,
  2: i64 rows,                       // Number of rows in the sample.
  3: bool held_out,                  // True for validation rows, false for training rows.
  4: list<ColumnImportance> columns  // The most important column first.
}

struct DependenceRequest {
  1: string model,    // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
  2: string column,   // A numeric, date or categorical input column.
  3: string data_id   // A stored table. Defaults to the data of the model's training job.
}

/** The mean prediction for a sample of rows if one column is set to each of several values. */
struct PartialDependence {
  1: string column,
  2: string type,                // One of number, date or category.
  3: i64 rows,                   // Number of rows in the sample.
  4: list<string> values,        // Ascending, or the most frequent category first.
  5: list<double> numbers,       // The values as numbers or Unix seconds; empty for categories.
  6: list<string> outputs,       // The class labels, or the names of the targets.
  7: list<list<double>> means    // For each value, the mean of each output.
}

/** What a model file records about its training. */
struct TrainingSummary {
  1: list<string> targets,
  2: i64 rows,  // 0 if it is unknown.
  3: map<string, double> metrics,
  4: optional coordinator.Leaderboard leaderboard,
  5: optional ModelImportance importance,
  6: list<common.Diagnostic> warnings
}

struct EvaluationRequest {
  1: list<string> models,   // Up to 10 model references. The others are compared with the first.
  2: string data_id,        // A stored table or IDX file with labels, or store:PREFIX/ with a
                            // folder per class.
  3: string by,             // A column with up to 100 values, which each get results of their own.
  4: string weight,         // The column of sample weights. Defaults to the one used in training.
  5: i32 resamples = 1000,  // The maximum number of bootstrap resamples; 0 omits the intervals.
  6: i32 seed = 1
}

/** A value with its bootstrap interval. The bounds are null if they cannot be estimated. */
struct Estimate {
  1: double value,
  2: optional double lower,
  3: optional double upper
}

/** How well a class, or a label of a multi-label model, is predicted. Counts ignore weights. */
struct ClassScores {
  1: string label,
  2: i64 rows,
  3: optional double precision,  // Null if the class is never predicted.
  4: optional double recall,     // Null if no row has the class.
  5: double f1,
  6: i64 false_positives,
  7: i64 false_negatives
}

/** The distribution of a regression target's actual minus predicted values. */
struct ResidualStatistics {
  1: string target,
  2: double mean,
  3: double sd,
  4: double minimum,
  5: double p5,
  6: double median,
  7: double p95,
  8: double maximum
}

struct ModelEvaluation {
  1: string model,
  2: optional double threshold,         // The model's decision threshold, if it was tuned.
  3: map<string, Estimate> metrics,     // Those that are defined on these rows.
  4: map<string, Estimate> difference,  // This model minus the first; empty for the first.
  5: list<ClassScores> classes,
  6: optional coordinator.Confusion confusion,  // Its indices refer to the evaluation's labels.
  7: list<ResidualStatistics> residuals,
  8: list<ClassCurves> curves,           // Of up to 100 classes; empty in a group.
  9: optional Residuals residual_sample,  // Null in a group.
  10: optional TrainingSummary training  // Null in a group.
}

struct GroupEvaluation {
  1: string group,
  2: i64 rows,
  3: list<ModelEvaluation> models
}

/** The results of one or more models on the same rows. */
struct Evaluation {
  1: string data,
  2: string task,  // classification, multi_label or regression.
  3: i64 rows,     // Those with a label, a positive weight and a prediction from every model.
  4: bool weighted,
  5: list<string> labels,  // The classes of all models, then those that only the data has.
  6: optional string positive_class,  // That of the first model, if there are two labels.
  7: double confidence,               // The nominal coverage of the intervals.
  8: i32 resamples,
  9: i64 resample_rows,  // Fewer than `rows` for large data; the intervals are then rescaled.
  10: list<ModelEvaluation> models,
  11: string by,
  12: list<GroupEvaluation> groups,
  13: list<common.Diagnostic> warnings,
  15: map<string, double> baseline,  // The metrics of the best constant prediction on these rows.
  14: string resampled_by  // The column whose groups of rows the bootstrap draws, or empty.
}

/** A row of the data that a model was trained or validated on. */
struct ExampleRow {
  1: map<string, string> values  // The model's inputs by column name; empty for a missing value.
}

/** The outcome of a task attempt. A fit that has yielded continues from its checkpoint. */
enum TaskSpanOutcome {
  UNKNOWN = 0, RUNNING = 1, DONE = 2, REFUSED = 3, FAILED = 4, CANCELLED = 5, YIELDED = 6
}

/** One task attempt on the timeline. Durations are in seconds. */
struct TaskSpan {
  1: string job_id,
  2: string node,     // The node's address, as host:port.
  3: i32 round,       // Round number, starting at 1.
  4: i32 shard,       // Shard number, starting at 1.
  5: double start,    // Dispatch time, in seconds since the coordinator started.
  6: double seconds,  // Duration of the attempt so far: `compute`, `delay` and transfer time.
  7: double queued,   // Time that the task spent queued before dispatch.
  8: double compute,  // Computation time on the node.
  9: double delay,    // Delay on the node caused by simulated load.
  10: TaskSpanOutcome outcome,
  11: string reason,  // Why the attempt failed, such as connection_lost or invalid_result.
  12: bool repeated   // True if this is a retry after a failed attempt.
}

struct TimelineRequest {
  1: string job_id,   // Return only this job's task attempts; empty selects all jobs.
  2: i32 limit = 200  // Number of most recent task attempts to return, from 1 to 1000.
}

/**
 * Task attempts of the last 64 jobs. The timeline is kept in memory and lost when the coordinator
 * restarts.
 */
struct Timeline {
  1: list<TaskSpan> spans  // Sorted by start time.
}

/** An input column of a model. */
struct ModelColumn {
  1: string name,
  2: string type,          // One of number, category, date, text or image.
  3: list<string> values,  // The frequent categories of a categorical column.
  4: string typical,       // An example value, formatted as a table cell.
  5: list<double> range    // A numeric column's range in the training data, rounded outwards, if
                           // recorded.
}

/** The input and output columns of a model. */
struct ModelColumns {
  1: string model,
  2: i64 version,
  3: list<ModelColumn> columns,
  4: list<string> targets,  // Names of the predicted columns.
  5: list<string> labels,   // The class labels; empty for regression.
  6: optional common.BackboneInfo backbone, // Set if the model has a pretrained network.
  7: optional string positive_class  // Set if a request may give a `threshold` without a label.
}

enum FileFormat { UNKNOWN = 0, SAFETENSORS = 1, ONNX = 3 }

struct ModelFileRequest {
  1: string model,      // A model reference: NAME, NAME@VERSION or NAME@ALIAS.
  2: FileFormat format  // Defaults to safetensors.
}

struct NodeRequest {
  1: string node,    // The node's name or host:port.
  2: string call_id  // Optional idempotency key. Requests with the same key are applied once.
}

struct PolicyChoice {
  1: string policy  // One of random, load-balancing or round-robin.
}

struct FaultPresetRequest {
  1: string node,   // The node's name or host:port; empty selects all nodes.
  2: string preset  // The drop rate of requests and responses: none, low (3%), mid (30%) or high
                    // (90%).
}

struct EventsRequest {
  1: i64 since,      // Resume after the event with this `seq`. The Last-Event-ID header takes
                     // precedence.
  2: string topics,  // A comma-separated subset of jobs, nodes and models; empty selects all.
  3: string job_id   // Stream only this job's events, and close the stream when the job ends.
}

struct HealthRequest {
  1: bool verbose  // Report the result of each check on its own line.
}

struct VersionRequest {
  1: string model,
  2: string version  // A version number or an alias.
}

// The Inference* and TensorMetadata structs use the field names of the Open Inference Protocol.

struct InferenceServer {
  1: string name,
  2: string version,
  3: list<string> extensions
}

struct InferenceHealth {
  1: string name,
  2: bool live,
  3: bool ready  // True if predictions can be served.
}

struct TensorMetadata {
  1: string name,
  2: string datatype,  // The element type. Inputs also accept other types, and dates as text.
  3: list<i64> shape   // The dimensions; -1 is the batch dimension.
}

struct InferenceModel {
  1: string name,
  2: list<string> versions,
  3: string platform,
  4: list<TensorMetadata> inputs,  // The same inputs as in the model's ONNX export.
  5: list<TensorMetadata> outputs
}

struct InferenceCounts {
  1: string name,
  2: string version,
  3: i64 inference_count,                           // Number of rows predicted.
  4: map<string, map<string, i64>> inference_stats  // The `count` and total `ns` for each of
                                                    // success, queue and compute_infer.
}

struct InferenceStatistics {
  1: list<InferenceCounts> model_stats
}

struct LoginRequest {
  1: string name,
  2: string password
}

/** The caller's identity and role. */
struct Session {
  1: optional string user,       // The user name; null if the caller is not signed in.
  2: coordinator.UserRole role,  // The caller's role; null if the caller must sign in.
  3: bool has_users              // True if at least one user account exists.
}

struct PasswordRequest {
  1: string old_password,
  2: string password
}

/** An API token, without its secret. */
struct Token {
  1: string token_id,
  2: string user,
  3: string name,                // A description of the token's purpose.
  4: coordinator.UserRole role,  // The token's role, limited to that of its user.
  5: i64 created (format = "time"),
  6: i64 expires (format = "time")
}

struct AddTokenRequest {
  1: string name,                // A description of the token's purpose.
  2: coordinator.UserRole role,  // Defaults to the caller's role.
  3: i64 seconds = 7776000       // The token's lifetime, at most ten years.
}

struct NewToken {
  1: Token token,
  2: string secret  // A JWT for the `Authorization: Bearer` header. It cannot be retrieved again.
}

struct TokenPage {
  1: list<Token> tokens,          // The caller's tokens, or all users' tokens for an admin.
  2: optional string next_cursor  // Cursor of the next page; null on the last page.
}

struct TokenRequest {
  1: string token_id
}

/** An audit log entry, which records a change or a refused call. */
struct AuditEntry {
  1: i64 time (format = "time"),
  2: string user,     // The caller; empty if authentication was not required.
  7: string credential,  // The caller's certificate or API token, if any.
  3: string address,  // The client's network address.
  4: string action,   // The operation name.
  5: string subject,  // The affected job, model, node or user.
  6: string failure   // The error message; empty if the operation succeeded.
}

struct AuditPage {
  1: list<AuditEntry> entries,    // Sorted newest first.
  3: i64 anonymous_refusals,      // Refused calls of unauthenticated peers since this coordinator
                                  // became the leader.
  2: optional string next_cursor  // Cursor of the next page; null on the last page.
}

/** A user record in the database. It is never sent to clients. */
struct StoredUser {
  1: coordinator.User user,
  2: string password_hash,  // An Argon2id hash in libsodium's string format.
  3: list<Token> tokens,
  4: list<Token> sessions,
  5: string id  // Random, so that it differs if the name is reused.
}

/**
 * Records that a user was created, updated or deleted, so that a retry of the call is idempotent.
 * It is never sent to clients.
 */
struct StoredUserChange {
  1: string call_id,
  2: i64 made_ms,           // Time of the change, in milliseconds since the Unix epoch.
  3: string password_hash,  // Hash of the password in the request, if any.
  4: coordinator.User answer
}

/** All account data in the database. It is never sent to clients. */
struct StoredAccounts {
  1: string signing_key,             // The token signing key, in PEM format.
  2: map<string, StoredUser> users,
  3: list<StoredUserChange> changes  // Recent changes, oldest first.
}
