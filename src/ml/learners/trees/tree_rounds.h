// Boosts trees on rows that are divided among shards.
//
// Trees are added in batches. The shards grow the trees of a batch at the same time, each on its
// own rows, which decides only their splits. In the next round, every shard passes its rows through
// the whole batch, tree by tree, and sums their derivatives in each leaf. The sums of all shards
// give the leaves' values. So every tree learns from all rows, and a round needs one exchange of
// messages.
//
// The trees get deeper when the validation loss falls slowly, and the fit ends when it stops
// falling.
#pragma once

#include <memory>

#include "ml/ensemble/fit_in_rounds.h"
#include "ml/learners/trees/tree_config.h"

namespace gradmill::ml {

/// TreeConfig::depth is the largest depth, and TreeConfig::rows_max limits the rows on which a
/// shard grows trees. TreeConfig::row_fraction is not used.
[[nodiscard]] std::shared_ptr<const FitInRounds> trees_in_rounds(const TreeConfig& config);

}  // namespace gradmill::ml
