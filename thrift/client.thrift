// JSON output of the command-line client (--format json), for commands whose result is not simply a
// response of the coordinator.
include "common.thrift"

namespace cpp gradmill.wire

struct JobSubmitted {
  1: string job_id
}

struct JobDeleted {
  1: string job_id,
  2: bool deleted = true
}

struct SchedulingShown {
  1: string scheduling  // The scheduling mode: global or local.
}

struct BatchSizeSet {
  1: string job_id,
  2: i64 batch_size  // Rows per batch.
}

/** Reports that a job's weights were written to a file. */
struct WeightsWritten {
  1: string job_id,
  2: string output,                     // Path of the output file.
  3: i32 round,                         // The round that produced the weights.
  4: optional double validation_error,  // Validation error after that round.
  6: common.Digest parameters_sha256
}

/** Reports that the output of a prediction job was written to a file. */
struct JobPredictionsWritten {
  1: string job_id,
  2: string kind = "prediction",
  3: string output,             // Path of the output file.
  4: i64 rows,
  5: i64 errors,                // Number of rows that could not be predicted.
  6: optional double accuracy,  // Set only if the rows are labelled.
  7: string model,
  8: i64 version
}

/** Reports that a model's predictions for a table were written to a file. */
struct PredictionsWritten {
  1: string model,
  2: i64 version,
  3: string output,               // Path of the output file.
  4: i64 rows,
  5: map<string, double> metrics,  // Evaluation metrics by name; empty for unlabelled rows.
  6: list<common.Diagnostic> warnings
}

/** Reports that a model version was exported to a file. */
struct ModelWritten {
  1: string model,
  2: i64 version,
  3: string output,  // Path of the output file.
  4: i64 bytes
}

struct ModelDeleted {
  1: string model,
  2: optional i64 version,  // The deleted version; unset if all versions were deleted.
  3: bool deleted = true
}

struct RoundShown {
  1: i32 round,
  2: optional double validation_error,
  3: double seconds
}

struct MemberShown {
  1: i32 member,               // Ensemble member number, starting at 1.
  2: double validation_error,  // Validation error of the ensemble up to and including this member.
  3: double seconds
}
