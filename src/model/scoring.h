// Passes a model's predictions to the metric library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "ml/metrics/scores.h"
#include "model/model.h"

namespace gradmill::model {

/// Creates an accumulator for the metrics of about `rows` predictions of a model.
[[nodiscard]] ml::Scores make_scores(const Signature& signature, std::uint64_t rows);

/// Adds one prediction to `scores`, comparing it with row `row` of `truth`. An absent prediction
/// counts as an error in classification and is skipped in regression. `weight` must be positive.
void add_score(ml::Scores& scores,
               const ml::Shard& truth,
               std::size_t row,
               const std::optional<RowPrediction>& predicted,
               double weight = 1);

}  // namespace gradmill::model
