#include "job/assembly.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "job/model_evaluation.h"
#include "model/evaluation/leaderboard.h"
#include "model/evaluation/measurement.h"
#include "model/evaluation/plots.h"
#include "model/evaluation/totals.h"
#include "model/evaluation/trained_model.h"
#include "model/evaluation/training_summary.h"
#include "model/explanation/importance.h"
#include "model/formats/shard_blob.h"
#include "model/training_profile.h"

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
                "job " + outputs.job + " has no model: no round or fit was completed");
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
  evaluation::TrainedMembers trained = {
      ml::assemble_ensemble(plan->portfolio, evaluation::fit_records(results), selection),
      selection};
  evaluation::apply_offsets(specification, evaluated.offsets, trained);
  return trained;
}

/// Returns a shard with some of the rows that `fold` holds out, or nothing if there are none.
std::string held_out_rows(std::string_view shard, std::uint32_t fold, std::uint32_t folds) {
  constexpr std::size_t kRowsMax = 2000;
  const formats::ShardView all = formats::view_shard(shard);
  std::vector<std::uint32_t> rows;
  for (std::uint32_t row = 0; row < all.blocks.size(); ++row) {
    if (ml::is_held_out(static_cast<std::uint8_t>(all.blocks[row]), fold, folds)) {
      rows.push_back(row);
    }
  }
  std::vector<formats::ShardView> parts;
  for (std::size_t n = 0; n < rows.size(); n += 1 + rows.size() / kRowsMax) {
    parts.push_back(formats::slice_shard(all, rows[n], 1));
  }
  std::string bytes;
  if (!parts.empty()) {
    formats::concatenate_shards(parts, [&](std::string_view part) { bytes += part; });
  }
  return bytes;
}

/// Stores the importance of a table model's columns, from validation rows if the job has any.
void store_importance(formats::ModelFile& file,
                      const JobSpecification& specification,
                      std::span<const Blob> results,
                      const ml::Selection& selection,
                      const BlobLoader& load,
                      const std::stop_token& stop) {
  // With this many rows, a candidate's members are so similar that one can stand for all.
  constexpr std::uint32_t kRowsOfSimilarMembers = 5000;
  const std::vector<BlobRef>& validation = specification.training().validation;
  if (file.backbone || !file.metadata.contains("encoder")) {
    return;
  }
  const Blob shard = load((validation.empty() ? specification.shards : validation).front());
  formats::ModelFile measured = {file.problem, file.members, file.metadata, {}, file.crosses};
  if (specification.ensemble() != nullptr &&
      formats::view_shard(*shard.bytes).rows >= kRowsOfSimilarMembers) {
    measured.members = ml::first_members(
        specification.ensemble()->portfolio, evaluation::fit_records(results), selection);
  }
  std::string held_out;
  if (validation.empty() && file.crosses != nullptr) {
    // A row's own label is in the statistics of its cells, and would make their columns important.
    const ml::Portfolio& portfolio = specification.ensemble()->portfolio;
    const std::uint32_t fold = portfolio.is_temporal ? portfolio.folds() : 0;
    measured.crosses = evaluation::trained_crosses(specification, file.members, load, fold);
    held_out = held_out_rows(*shard.bytes, fold, portfolio.folds());
  }
  if (const auto importance =
          model::sampled_importance(measured, held_out.empty() ? *shard.bytes : held_out, stop)) {
    file.metadata[evaluation::kImportanceKey] =
        evaluation::importance_text(*importance, !validation.empty());
  }
}

/// Stores the distribution of the held-out predictions, with which later ones are compared.
void store_prediction_profile(formats::ModelFile& file, const ml::Scores::Confusions& confusions) {
  if (ml::has_classes(file.problem.objective)) {
    std::vector<std::uint64_t> predicted(file.problem.outputs);
    for (const auto& [cell, rows] : confusions) {
      if (cell.second < predicted.size()) {
        predicted[cell.second] += rows;
      }
    }
    file.metadata[model::kPredictionProfileKey] = model::class_profile_text(predicted);
  } else if (const evaluation::Plots plots = evaluation::stored_plots(file);
             !plots.prediction_counts.empty()) {
    file.metadata[model::kPredictionProfileKey] =
        model::value_profile_text(plots.prediction_edges, plots.prediction_counts);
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
      rows(definition.rows()),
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

bool TrainingOutputs::has_model() const { return specification->is_training() && round > 0; }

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
  evaluation::add_crosses(specification, load, file);
  file.metadata["parameters_sha256"] = formats::parameters_digest(file).hex();
  file.metadata[evaluation::kTrainingRowsKey] = std::to_string(outputs.rows);
  file.metadata[evaluation::kPlotsKey] = evaluated.plots;
  store_prediction_profile(file, evaluated.confusions);
  store_importance(file, specification, results, trained.selection, load, stop);
  AssembledModel model = {
      std::move(file), outcome.metrics, std::move(evaluated.confusions), evaluated.quality_warning};
  add_leaderboard(model, evaluated.leaderboard, outputs);
  return model;
}

formats::ModelFile unevaluated_model(const TrainingOutputs& outputs, const BlobLoader& load) {
  const std::vector<Blob> results = load_results(outputs, load);
  evaluation::TrainedMembers trained = evaluation::trained_members(*outputs.specification, results);
  try {
    evaluation::balance_totals(*outputs.specification, trained, load);
  } catch (const Error& error) {
    // The model of a cancelled job outlasts the deletion of its training data.
    if (error.code() != ErrorCode::kNotFound) {
      throw;
    }
  }
  evaluation::Outcome outcome = {outputs.job, outputs.round, outputs.validation_error()};
  outcome.decision = evaluation::trained_decision(*outputs.specification, trained, load);
  formats::ModelFile file = evaluation::trained_model(*outputs.specification, outcome, trained);
  evaluation::add_crosses(*outputs.specification, load, file);
  return with_backbone(std::move(file), *outputs.specification, results, load);
}

Commit model_commit(Summary summary, const AssembledModel& model, const Blob& file) {
  summary.parameters = formats::parameters_digest(model.file);
  summary.metrics = model.metrics;
  summary.quality_warning = model.quality_warning;
  summary.leaderboard = model.leaderboard;
  return {.summary = std::move(summary), .outputs = {{kModelOutput, file}}};
}

}  // namespace gradmill::job
