// The default recipe for tables that are too large for an ensemble.
#pragma once

#include "engine/plan/recipe.h"

namespace gradmill::engine {

/// Plans a single network like that of `member_rule`, spreading its epochs over short rounds on
/// recipe_shard_count() shards. Server momentum recovers the progress lost by averaging parallel
/// updates (Wang et al., SlowMo, 2020).
[[nodiscard]] RoundsPlan large_table_plan(const DataShape& data,
                                          const TrainingOptions& options,
                                          const ml::TrainingConfig& member_rule);

}  // namespace gradmill::engine
