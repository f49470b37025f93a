#include "job/kinds.h"

#include <numeric>
#include <utility>

#include "job/kinds/ensemble_kind.h"
#include "job/kinds/network_kind.h"
#include "job/kinds/prediction_kind.h"
#include "job/kinds/rounds_kind.h"
#include "job/kinds/training_state.h"

namespace gradmill::job {

Commit initial_commit(const Definition& definition, const Blob& weights) {
  if (const PredictionPlan* const plan = definition.specification->prediction()) {
    const std::uint64_t rows = std::accumulate(
        definition.shard_rows.begin(), definition.shard_rows.end(), std::uint64_t{0});
    return {.summary = {.kind = "prediction", .rows = rows, .batch_rows = plan->batch_rows}};
  }
  if (definition.specification->network() != nullptr) {
    return initial_network_commit(weights);
  }
  const TrainingPlan& plan = definition.specification->training();
  TrainingState state;
  state.summary.kind = plan.rule.search > 0 ? "search"
                       : plan.is_ensemble() ? "ensemble"
                                            : "training";
  state.summary.rounds = plan.rounds;
  state.model.weights = weights;
  if (plan.is_ensemble()) {
    state.model.weights = make_blob(std::string(ml::kFitRecordsHeader));
    state.model.stage = ml::next_stage(plan.rule, plan.portfolio, {});
  }
  state.result = state.model.weights;
  return state.to_commit();
}

std::unique_ptr<Kind> make_kind(const Definition& definition,
                                const DurableState& state,
                                RoundValidator validate,
                                WeightDigests digests) {
  if (definition.specification->prediction() != nullptr) {
    return make_prediction_kind(definition, state);
  }
  if (definition.specification->network() != nullptr) {
    return make_network_kind(definition, state);
  }
  const TrainingSetup setup = {definition, std::move(validate), digests};
  return definition.specification->is_ensemble() ? make_ensemble_kind(setup, state)
                                                 : make_rounds_kind(setup, state);
}

}  // namespace gradmill::job
