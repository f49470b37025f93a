// One shard's part of a round of a fit of trees; see tree_rounds.h.
#pragma once

#include <cstdint>
#include <stop_token>

#include "ml/ensemble/fit_in_rounds.h"
#include "ml/inputs/sample_rows.h"
#include "ml/learners/trees/tree_messages.h"

namespace gradmill::ml {

/// Answers an untrusted `message` for the shard with this `index`. `memo` keeps the margins of its
/// rows and XGBoost's matrix for the next round; the answer is the same without them. Throws
/// Error(kInvalidInput) if the message is malformed, and Error(kCancelled) after a stop request.
[[nodiscard]] TreeAnswer boost_shard(const TreeConfig& config,
                                     const SampleRows<float>& samples,
                                     std::uint32_t index,
                                     const TreeMessage& message,
                                     ShardMemo& memo,
                                     const std::stop_token& stop);

/// Estimates the size of the memo of a shard with this many rows.
[[nodiscard]] std::uint64_t shard_memo_bytes(const TreeConfig& config,
                                             std::uint64_t rows,
                                             std::uint32_t index);

/// Throws Error(kInvalidInput) unless `batch` has trees_per_batch() valid trees.
void check_batch(const TreeConfig& config, const Forest& batch);

}  // namespace gradmill::ml
