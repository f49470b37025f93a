#include "job/execution/kinds.h"

#include <numeric>

#include "base/overload.h"
#include "job/ensemble/ensemble_kind.h"
#include "job/ensemble/round_merge.h"
#include "job/ensemble/validation_task.h"
#include "job/prediction/prediction_kind.h"
#include "job/rounds/rounds_kind.h"
#include "job/rounds/sum_task.h"
#include "job/stage.h"
#include "job/workflow/workflow_kind.h"
#include "ml/training/initial_parameters.h"
#include "model/evaluation/validation_rows.h"

namespace gradmill::job {

RoundValidator make_validator(const Definition& definition,
                              BlobLoader load,
                              evaluation::ValidationCacheBudget& budget) {
  const auto rows = std::make_shared<evaluation::ValidationRows>(
      definition.specification, std::move(load), budget);
  return [rows](std::uint32_t /*round*/, const Blob& weights, const std::stop_token& stop) {
    return rows->validate(weights, stop);
  };
}

Commit initial_commit(const Definition& definition, const BlobLoader& load) {
  const Overload create = {
      [&](const RoundsPlan& plan) {
        TrainingState state;
        state.summary = {.kind = "training", .rounds = plan.rounds};
        state.result = state.model.weights =
            plan.initial_weights ? load(*plan.initial_weights)
                                 : make_blob(ml::initial_parameter_bytes(plan.rule));
        return state.to_commit();
      },
      [](const EnsemblePlan& plan) {
        return Commit{
            {.kind = plan.portfolio.candidates.front()->name() == "cnn" ? "cnn" : "ensemble",
             .rounds = ml::fit_count_max(plan.portfolio)}};
      },
      [](const SourcePlan& /*plan*/) { return Commit{{.kind = "training"}}; },
      [&](const PredictionPlan& plan) {
        const std::vector<std::uint64_t>& rows = definition.shard_rows;
        return Commit{{.kind = "prediction",
                       .rows = std::reduce(rows.begin(), rows.end()),
                       .batch_rows = plan.batch_rows}};
      }};
  return std::visit(create, definition.specification->plan);
}

std::unique_ptr<Kind> make_kind(const Definition& definition,
                                const DurableState& state,
                                KindServices services) {
  const Overload create = {
      [&](const RoundsPlan&) {
        return make_rounds_kind({definition,
                                 std::move(services.validate),
                                 services.digests,
                                 services.has_direct_transfers},
                                state);
      },
      [&](const EnsemblePlan&) { return make_ensemble_kind(definition, state, services); },
      [&](const SourcePlan&) { return make_workflow_kind(definition, state, services.preparer); },
      [&](const PredictionPlan& plan) {
        return plan.source ? make_workflow_kind(definition, state, services.preparer)
                           : make_prediction_kind(definition, state);
      }};
  return std::visit(create, definition.specification->plan);
}

void register_training_stages() {
  register_stage(kValidationStage, run_validation);
  register_stage(kSelectionStage, run_selection);
  register_stage(kMergeStage, run_merge);
  register_stage(kSumStage, run_sum);
}

}  // namespace gradmill::job
