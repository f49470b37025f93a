// The rows of a prediction task.
#pragma once

#include <cstdint>

#include "coordinator/core/offer.h"
#include "formats/shard_blob.h"
#include "protocol/prediction.h"

namespace gradmill::coordinator {

/// These rows of the shard, which has them; a view of it.
[[nodiscard]] RawRows rows_of(const formats::ShardView& shard, const RowRange& rows);

/// Counts those of the rows that have no label, and those whose prediction in the result is another
/// one, or none. Incomplete rows lose theirs.
void apply_labels(const formats::ShardView& shard,
                  const RowRange& rows,
                  const ServedModel& model,
                  TaskResult& result);

}  // namespace gradmill::coordinator
