#include "job/assembly.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "job/model_evaluation.h"
#include "model/evaluation/leaderboard.h"
#include "model/evaluation/measurement.h"
#include "model/evaluation/plots.h"
#include "model/evaluation/trained_model.h"
#include "model/explanation/importance.h"

namespace gradmill::job {
namespace {

formats::ModelFile with_backbone(formats::ModelFile head,
                                 const JobSpecification& specification,
                                 std::span<const Blob> results,
                                 const BlobLoader& load) {
  const TableOrigin& table = specification.training().table;
  if (const auto trained = evaluation::trained_backbone(specification, results)) {
    head.problem.row_width = trained->features;
    if (trained->is_frozen) {
      std::vector<std::string> warnings = evaluation::stored_warnings(head);
      warnings.push_back(encode_diagnostic(
          {.code = "frozen_backbone_kept",
           .message =
               "fine-tuning was no better on the held-out images, so the backbone is unchanged",
           .remedy = {.option = "learning_rate", .advice = "more images or another {} may help"}}));
      head.metadata["warnings"] = nlohmann::json(warnings).dump();
    }
    formats::attach_backbone(
        head, formats::decode_model(trained->file, "the trained backbone"), {});
  } else if (table.backbone) {
    formats::attach_backbone(head,
                             formats::decode_model(load(*table.backbone).bytes, "the backbone"),
                             table.text_columns);
  }
  return head;
}

std::vector<Blob> load_results(const TrainingOutputs& outputs, const BlobLoader& load) {
  if (!outputs.has_model()) {
    throw Error(ErrorCode::kNotFound,
                "job " + outputs.job + " has no model: " +
                    (outputs.round == 0 ? "no round or fit was completed"
                                        : "the search ended before it produced a model"));
  }
  std::vector<Blob> results(outputs.results.size());
  std::ranges::transform(outputs.results, results.begin(), load);
  return results;
}

/// Collects the members without weighting the candidates again.
evaluation::TrainedMembers evaluated_members(const JobSpecification& specification,
                                             std::span<const Blob> results,
                                             const ModelEvaluation& evaluated) {
  const EnsemblePlan* const plan = specification.ensemble();
  if (plan == nullptr) {
    return evaluation::trained_members(specification, results);
  }
  const ml::Selection selection = {evaluated.candidates};
  return {ml::assemble_ensemble(plan->portfolio, evaluation::fit_records(results), selection),
          selection};
}

/// Stores the importance of a table model's columns, from validation rows if the job has any.
void store_importance(formats::ModelFile& file,
                      const JobSpecification& specification,
                      const BlobLoader& load,
                      const std::stop_token& stop) {
  const std::vector<BlobRef>& validation = specification.training().validation;
  if (file.backbone || !file.metadata.contains("encoder")) {
    return;
  }
  const Blob shard = load((validation.empty() ? specification.shards : validation).front());
  if (const auto importance = model::sampled_importance(file, *shard.bytes, stop)) {
    file.metadata[evaluation::kImportanceKey] =
        evaluation::importance_text(*importance, !validation.empty());
  }
}

/// Completes the encoded `scores`. The times differ between runs, so the file does not get them.
void add_leaderboard(AssembledModel& model,
                     std::string_view scores,
                     const TrainingOutputs& outputs) {
  Leaderboard board = decode_leaderboard(scores);
  for (LeaderboardEntry& entry : board.candidates) {
    const auto totals =
        std::ranges::find(outputs.candidates, entry.candidate - 1, &CandidateTotals::candidate);
    if (totals != outputs.candidates.end()) {
      entry.seconds = totals->seconds;
      if (totals->fits > 0) {
        entry.kept_epoch =
            static_cast<std::uint32_t>((totals->kept_epochs + totals->fits / 2) / totals->fits);
      }
    }
  }
  model.leaderboard = encode_leaderboard(board);
  for (LeaderboardEntry& entry : board.candidates) {
    entry.seconds.reset();
  }
  model.file.metadata[evaluation::kLeaderboardKey] = encode_leaderboard(board);
}

}  // namespace

TrainingOutputs::TrainingOutputs(std::string id,
                                 const Definition& definition,
                                 const DurableState& state,
                                 std::span<const RoundReport> reports)
    : job(std::move(id)),
      specification(definition.specification),
      round(state.summary.best_round > 0 ? state.summary.best_round : state.summary.round),
      candidates(state.summary.candidates) {
  for (const auto& [key, output] : state.outputs) {
    if (key == kEvaluationOutput) {
      evaluated = output;
    } else if (key != kModelOutput) {
      results.push_back(output);
    }
  }
  double seconds = 0;
  for (const RoundReport& report : reports) {
    seconds += report.seconds;
    if (report.validation_error) {
      errors[report.round] = *report.validation_error;
    }
  }
  if (state.summary.kind == "training") {
    candidates = {{.seconds = seconds}};
  }
}

bool TrainingOutputs::has_model() const {
  const EnsemblePlan* const ensemble = specification->ensemble();
  return specification->is_training() &&
         round > (ensemble == nullptr ? 0 : ml::trial_count(ensemble->portfolio));
}

std::optional<double> TrainingOutputs::validation_error() const {
  return errors.contains(round) ? std::optional(errors.at(round)) : std::nullopt;
}

AssembledModel assemble_model(const TrainingOutputs& outputs,
                              const BlobLoader& load,
                              const std::stop_token& stop) {
  const JobSpecification& specification = *outputs.specification;
  const std::vector<Blob> results = load_results(outputs, load);
  std::vector<double> errors;
  errors.reserve(outputs.errors.size());
  for (const auto& [round, error] : outputs.errors) {
    errors.push_back(error);
  }
  ModelEvaluation evaluated = outputs.evaluated
                                  ? decode_evaluation(*load(*outputs.evaluated).bytes)
                                  : evaluate_results(specification, results, errors, load, stop);
  const evaluation::TrainedMembers trained = evaluated_members(specification, results, evaluated);
  const evaluation::Outcome outcome = {outputs.job,
                                       outputs.round,
                                       outputs.validation_error(),
                                       evaluated.metrics,
                                       evaluated.intervals,
                                       evaluated.decision};
  formats::ModelFile file = with_backbone(
      evaluation::trained_model(specification, outcome, trained), specification, results, load);
  file.metadata["parameters_sha256"] = ml::parameters_digest(file.members).hex();
  file.metadata[evaluation::kPlotsKey] = evaluated.plots;
  store_importance(file, specification, load, stop);
  AssembledModel model = {
      std::move(file), outcome.metrics, std::move(evaluated.confusions), evaluated.quality_warning};
  add_leaderboard(model, evaluated.leaderboard, outputs);
  return model;
}

formats::ModelFile unevaluated_model(const TrainingOutputs& outputs, const BlobLoader& load) {
  const std::vector<Blob> results = load_results(outputs, load);
  const evaluation::TrainedMembers trained =
      evaluation::trained_members(*outputs.specification, results);
  evaluation::Outcome outcome = {outputs.job, outputs.round, outputs.validation_error()};
  outcome.decision = evaluation::trained_decision(*outputs.specification, trained, load);
  return with_backbone(evaluation::trained_model(*outputs.specification, outcome, trained),
                       *outputs.specification,
                       results,
                       load);
}

Commit model_commit(Summary summary, const AssembledModel& model, const Blob& file) {
  summary.parameters = ml::parameters_digest(model.file.members);
  summary.metrics = model.metrics;
  summary.quality_warning = model.quality_warning;
  summary.leaderboard = model.leaderboard;
  return {.summary = std::move(summary), .outputs = {{kModelOutput, file}}};
}

}  // namespace gradmill::job
