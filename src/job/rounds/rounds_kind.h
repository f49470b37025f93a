// Data-parallel training of one network in rounds (federated averaging).
#pragma once

#include <memory>

#include "job/rounds/round_pipeline.h"

namespace gradmill::job {

/// Creates a kind that has one task per shard and round. A round ends when all its results have
/// arrived.
[[nodiscard]] std::unique_ptr<Kind> make_rounds_kind(const TrainingSetup& setup,
                                                     const DurableState& state);

}  // namespace gradmill::job
