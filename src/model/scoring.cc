#include "model/scoring.h"

#include <vector>

namespace gradmill::model {

ml::Scores make_scores(const Signature& signature, std::uint64_t rows) {
  return {signature.labels,
          rows,
          !signature.encoder.header().target_classes.empty(),
          signature.decision.positive_class};
}

void add_score(ml::Scores& scores,
               const ml::Shard& truth,
               std::size_t row,
               const std::optional<RowPrediction>& predicted,
               double weight) {
  if (truth.target_count > 0 && predicted) {
    scores.add(
        {&truth.targets[row * truth.target_count], truth.target_count}, predicted->values, weight);
  } else if (predicted) {
    scores.add(
        truth.labels[row],
        predicted->index,
        std::vector<double>(predicted->probabilities.begin(), predicted->probabilities.end()),
        weight);
  } else if (truth.target_count == 0) {
    scores.add(truth.labels[row], ml::kUnitsMax, {}, weight);
  }
}

}  // namespace gradmill::model
