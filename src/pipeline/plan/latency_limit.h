// Finds candidates that meet a limit on the latency of a prediction.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "pipeline/plan/recipe.h"

namespace gradmill::pipeline {

/// Returns a faster version of each `listed` candidate of which one member may exceed
/// `options.max_latency`, up to ml::kListedCandidatesMax candidates in all. The originals should
/// still be trained: trees often stop early enough, and the others show what the limit costs.
[[nodiscard]] std::vector<Candidate> faster_candidates(std::span<const Candidate> listed,
                                                       const DataShape& data,
                                                       const TrainingOptions& options,
                                                       std::uint32_t folds);

/// Throws Error(kInvalidInput) unless one member of a listed candidate meets the limit.
void check_latency_limit(const ml::Portfolio& portfolio);

}  // namespace gradmill::pipeline
