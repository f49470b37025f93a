// One shard's part of a round of an MLP's fit.
#pragma once

#include "ml/inputs/sample_rows.h"
#include "ml/learners/mlp/round_messages.h"

namespace gradmill::ml {

/// Answers an untrusted `message`. Throws Error(kInvalidInput) if a size is wrong.
template <class T>
[[nodiscard]] RoundAnswer<T> run_shard_round(const TrainingConfig& rule,
                                             const SampleRows<T>& samples,
                                             const RoundMessage<T>& message,
                                             const FitControl& control);

}  // namespace gradmill::ml
