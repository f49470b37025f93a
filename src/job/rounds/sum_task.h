// The task that adds up one slice of the weight updates of an explicit round.
#pragma once

#include "job/stage.h"
#include "job/task.h"

namespace gradmill::job {

inline constexpr const char* kSumStage = "sum";

/// Divides a delta of `bytes` bytes into slices that keep its elements whole and aligned.
[[nodiscard]] std::vector<std::uint64_t> delta_slice_sizes(std::uint64_t bytes, std::size_t slices);

/// Returns a task whose only payload is the ml::weighted_sum() of `deltas`, which need digests.
[[nodiscard]] Task sum_task(TaskKey key,
                            std::vector<Blob> deltas,
                            const std::vector<std::uint64_t>& rows,
                            ml::Precision precision);

/// The Stage of that task.
[[nodiscard]] std::string run_sum(const StageInput& input);

}  // namespace gradmill::job
