// Types shared by the coordinator and node services. Every RPC takes one request struct and returns
// one response struct. No field is required, so fields can be added without breaking older peers.
// The first RPC on a connection must be hello.

namespace cpp gradmill.wire

/** The protocol version. Increment it for any change that an older peer would misinterpret. */
const i32 PROTOCOL_VERSION = 23

/** The kind of program at one end of a connection. */
enum Role { UNKNOWN = 0, CLIENT = 1, COORDINATOR = 2, NODE = 3 }

/** The floating-point precision of a job. */
enum Precision { UNKNOWN = 0, FLOAT = 1, DOUBLE = 2 }

/** The loss function that training minimises. */
enum Objective {
  UNKNOWN = 0,
  CROSS_ENTROPY = 1,  // Classification, with softmax outputs.
  SQUARED_ERROR = 2   // Regression.
}

/** The activation function of the hidden layers. */
enum Activation { UNKNOWN = 0, RELU = 1, ML_PY = 2, TANH = 3, SIGMOID = 4 }

/** The optimiser that a node uses to update the weights during a task. */
enum Optimizer {
  UNKNOWN = 0,
  GD = 1,        // Full-batch gradient descent: one step per epoch, using the summed gradient.
  SGD = 2,       // Mini-batch gradient descent: one step per batch, using the mean gradient.
  MOMENTUM = 3,  // SGD with Nesterov momentum.
  ADAM = 4       // Adam with decoupled weight decay (AdamW).
}

/** The learning rate schedule, which spans the whole job. */
enum Schedule { UNKNOWN = 0, CONSTANT = 1, COSINE = 2, ONE_CYCLE = 3 }

/** An option that resolves a diagnostic. */
struct Remedy {
  1: string option,          // The option's name, which is also its field in a request.
  2: optional string value,  // The text of its value; null if the user has to choose.
  3: string advice           // A clause in which {} stands for the option and its value.
}

/** A note, a warning or the cause of an error. */
struct Diagnostic {
  1: string code,    // A stable identifier, such as target_leakage; empty if unclassified.
  2: string option,  // The option that is at fault, or empty.
  3: string column,  // The column that the message is about, or empty.
  4: string message,
  5: optional Remedy remedy
}

/** The request is invalid. Retrying it will not help. */
exception InvalidRequest {
  1: string message,  // A one-line, human-readable explanation.
  2: optional Diagnostic diagnostic
}

/** The server is temporarily unable to handle the request. A retry may succeed. */
exception Unavailable {
  1: string message,            // A one-line, human-readable explanation.
  2: bool accepted = false,     // True if the change was applied but is not durable yet. Repeat the
                                // call to continue waiting.
  4: optional string leader,    // Set only by a standby coordinator: the leader's host:port, or
                                // empty if the leader is unknown.
  3: bool lacks_memory = false  // True if the server lacked the memory for this call. The condition
                                // may be permanent.
}

/** The requested resource, such as a job, node or blob, does not exist. */
exception NotFound {
  1: string message  // A one-line, human-readable explanation.
}

/** The caller is authenticated but lacks permission for the operation. */
exception NotAllowed {
  1: string message  // One line that names the caller and the required permission.
}

/** The server failed, or cannot perform the operation in its current state. */
exception Internal {
  1: string message  // A one-line explanation. Details are withheld if the cause is a bug.
}

/**
 * An idempotency key: a unique string of at most 64 characters, chosen by the client. Calls with
 * the same key are applied once, so a client can safely retry after a lost response, even if other
 * clients have made changes since. An empty key disables deduplication.
 */
typedef string CallId

/** A SHA-256 digest (32 bytes). */
typedef binary Digest

/** Identifies a content-addressed blob. */
struct BlobRef {
  1: Digest digest,  // SHA-256 of the content.
  2: i64 bytes       // Size of the content in bytes.
}

/** The handshake, which must be the first call on each connection. */
struct HelloRequest {
  1: i32 protocol_version,   // The caller's PROTOCOL_VERSION.
  2: Role role,              // The kind of program that is calling.
  3: string program_version  // The caller's release version, used for logging.
}

struct HelloResponse {
  1: i32 protocol_version,     // The server's PROTOCOL_VERSION.
  2: Role role,                // The kind of program that is responding.
  3: string program_version,   // The server's release version, used for logging.
  4: string kernel_id,         // Nodes only. Kernels with the same ID give bit-identical results.
  5: i32 slots,                // Nodes only. Maximum number of concurrent tasks.
  7: double load_probability,  // Nodes only. Probability that simulated load affects a task
                               // attempt.
  6: string incarnation,       // Nodes only. A random ID that changes when the process restarts.
  8: string name,              // Nodes only. The value of --name, which may be empty.
  9: string runtime, // Nodes only. Identifies the CPU type and libraries that run pretrained
                     // models; empty if they are not installed.
  10: string finetune_runtime, // Nodes only. Likewise for the libraries that train image networks.
  11: list<string> sandbox_missing  // Nodes only. The sandbox mechanisms that its workers lack.
}

/**
 * A fencing token that identifies one run of a coordinator. A node rejects a request if it has seen
 * a higher epoch from the same coordinator.
 */
struct Fence {
  1: string coordinator_id,  // A random ID that persists with the coordinator's state.
  2: i64 epoch               // Increases each time the coordinator starts.
}

/** Uploads one chunk of a blob. The chunks of a blob must be sent in order on one connection. */
struct PutBlobRequest {
  1: BlobRef blob,  // The blob to upload.
  2: i64 offset,    // Byte offset of this chunk within the blob.
  3: binary data,   // Content of the chunk, at most 4 MiB.
  4: Fence fence,   // Used only in requests to nodes.
  5: optional Digest name  // For nodes: the digest by which tasks know a range of an object.
}

struct PutBlobResponse {
  1: Digest digest,  // Copied from the request.
  2: i64 received    // Bytes received so far. Equals the blob's size once the blob is stored.
}

/** Downloads one chunk of a blob. */
struct GetBlobRequest {
  1: BlobRef blob,   // The blob to download.
  2: i64 offset,     // Byte offset to read from.
  3: i32 bytes_max,  // Maximum number of bytes to return, at most 4 MiB.
  4: Fence fence,    // Used only in requests to nodes.
  5: string job_id   // With `offset` at the end of the blob, acknowledges that the caller has saved
                     // this job's result.
}

struct GetBlobResponse {
  1: Digest digest,  // Copied from the request.
  2: i64 offset,     // Copied from the request.
  3: binary data     // Content of the chunk, at most 4 MiB.
}

/** The wire encoding of a feature value. */
enum ElementType {
  UNKNOWN = 0,
  BYTE = 1,  // One byte, for integers from 0 to 255.
  FLOAT = 2,  // A finite little-endian 32-bit float.
  ITEM = 3   // An image or a text, as a record of src/protocol/items.h. A row has one item.
}

/** What a model with a pretrained network takes. TEXT_TABLE is a table with text columns. */
enum InputKind { UNKNOWN = 0, IMAGE = 1, TEXT = 2, TEXT_TABLE = 3 }

/** The pretrained network in a model. */
struct BackboneInfo {
  1: InputKind input,
  2: string source,  // Where it was imported from, such as hf:microsoft/resnet-50.
  3: string revision,  // The commit at the source; empty if unknown.
  4: i32 embedding  // Width of its embeddings; 0 if it has none.
}

/**
 * A batch of unstandardised feature rows to predict. The features of one call are limited to 8 MiB
 * minus 4 KiB, and so are its predictions. A single item may have up to 64 MiB; see `uploaded`.
 */
struct Rows {
  1: ElementType elements,
  2: i32 rows,      // Number of rows, at least 1.
  3: i32 features,  // Number of features per row.
  4: binary values,  // The feature values in row-major order.
  5: optional BlobRef uploaded  // Replaces `values` with the blob that putRows has just received on
                                // the same connection.
}

/** The network architecture and hyperparameters that determine a task's weight update. */
struct TrainingConfig {
  1: list<i32> units,              // Layer sizes: input features, hidden layers, then outputs
                                   // (classes or regression targets).
  18: Objective objective,
  2: Activation activation,        // Activation function of the hidden layers.
  3: Precision precision,          // Precision of the weights, deltas and arithmetic.
  4: Optimizer optimizer,          // The optimiser. Its state is reset for each task.
  8: i64 seed,                     // Seeds weight initialisation and row shuffling.
  14: Schedule schedule,           // Learning rate schedule; CONSTANT for GD.
  15: list<double> mean,           // Mean of each feature, then of each regression target. Values
                                   // are standardised as (x - mean) / deviation.
  16: list<double> deviation,      // Standard deviation of each column, above 0. If both lists are
                                   // empty, values are not standardised.
  19: optional string inputs,      // How the network expands a row to its inputs, as JSON. If
                                   // unset, rows are used as they are.
  20: optional string link,        // The link function: identity (the default), log or logit.
  21: optional double lowest,      // The lower bound of predicted values.
  22: optional double highest,     // The upper bound of predicted values.
  17: map<string, double> numbers  // Numeric hyperparameters by name, such as learning_rate.
                                   // Omitted names take their defaults; unknown names are
                                   // rejected.
}

/** One point of a fit's learning curve. */
struct EpochMetrics {
  1: i32 epoch,               // Epoch number, starting at 1.
  2: double training_loss,    // Mean loss per training row.
  3: double validation_error, // Error rate on the validation rows, or the RMSE for regression.
  4: optional double validation_loss,  // Mean loss per validation row. Image networks only.
  5: optional double training_error,   // Error rate over the epoch's batches. Image networks only.
  6: optional double score    // The job's metric, unless that is the validation error.
}

/** The mean training loss per row of the batches since the previous point. */
struct BatchLoss {
  1: i32 batch,  // The last of these batches, counted from 1 across all epochs.
  2: double loss
}

/** What the fit of an image network records besides its learning curve. */
struct TrainingLog {
  1: list<BatchLoss> losses,      // At most 256 points, which cover all batches so far.
  2: list<double> epoch_seconds   // The time of each epoch so far, with its validation; 0 if it
                                  // is unknown.
}

/** Faults that a process injects into its own work to demonstrate or test fault tolerance. */
struct FaultSettings {
  1: double drop_requests,  // Fraction of calls whose connection is closed before they execute.
  2: double drop_replies,   // Fraction of calls whose connection is closed after they execute.
  3: i32 delay_ms,          // Latency added before each call, at most 60,000 ms.
  4: double corrupt,        // Nodes only. Fraction of task results to corrupt.
  5: double slow = 1,       // Nodes only. Multiplies the duration of tasks; 1 is normal speed.
  6: i64 crash_after        // Crash at the start of the Nth task (the Nth call, for the
                            // coordinator); 0 disables the crash.
}

/** The number of faults of each kind injected since the process started. */
struct FaultCounts {
  1: i64 drop_requests,  // Requests dropped.
  2: i64 drop_replies,   // Responses dropped.
  3: i64 delay,          // Calls delayed.
  4: i64 corrupt,        // Results corrupted.
  5: i64 slow            // Tasks slowed down.
}

struct FaultState {
  1: FaultSettings faults,  // The current settings.
  2: FaultCounts injected   // Totals, including faults injected under earlier settings.
}
