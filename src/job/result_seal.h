// The end-to-end check of a task's result, which is the same for every operation and stage.
#pragma once

#include <cstdint>

#include "protocol/task.h"

namespace gradmill::job {

/// Returns whether an output travels inside its response, rather than as a blob with a digest.
[[nodiscard]] bool is_inline_output(const Blob& output);

/// Returns the checksum that a node sets as TaskResponse::seal once it has computed a result, and
/// that the coordinator compares before it uses any part of that result.
///
/// It covers the attempt, its state, the digest of its input weights, and all of the result except
/// its timings. Payloads, their slices and a large output enter by their digests, which every
/// transfer of their bytes verifies, so the cost is one pass over an inline output. Thread-safe.
[[nodiscard]] std::uint64_t seal_of(const TaskResponse& response);

}  // namespace gradmill::job
