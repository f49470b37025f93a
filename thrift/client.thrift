// What the client prints with --format json where no answer of the coordinator says it all.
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
  1: string scheduling  // global or local
}

struct BatchSizeSet {
  1: string job_id,
  2: i64 batch_size  // rows
}

/** The weights of a job are in a file. */
struct WeightsWritten {
  1: string job_id,
  2: string output,                     // the path
  3: i32 round,                         // that they are the result of
  4: optional double validation_error,  // of that round
  5: bool exact,                        // no round went without a shard
  6: common.Digest parameters_sha256
}

/** The predictions of a job are in a file. */
struct JobPredictionsWritten {
  1: string job_id,
  2: string kind = "prediction",
  3: string output,             // the path
  4: i64 rows,
  5: i64 errors,                // rows without a prediction
  6: optional double accuracy,  // if the rows have labels
  7: string model,
  8: i64 version
}

/** The answers of a model to a table are in a file. */
struct PredictionsWritten {
  1: string model,
  2: i64 version,
  3: string output,               // the path
  4: i64 rows,
  5: map<string, double> metrics  // if the rows have labels
}

/** A version is in a file. */
struct ModelWritten {
  1: string model,
  2: i64 version,
  3: string output,  // the path
  4: i64 bytes
}

struct ModelDeleted {
  1: string model,
  2: optional i64 version,  // absent: all of them
  3: bool deleted = true
}

struct RoundShown {
  1: i32 round,
  2: optional double validation_error,
  3: double seconds
}

struct MemberShown {
  1: i32 member,               // from 1
  2: double validation_error,  // of the ensemble up to it
  3: double seconds
}

struct IncompleteRound {
  1: i32 round,
  2: list<i32> missing_shards
}
