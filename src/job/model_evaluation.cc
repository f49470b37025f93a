#include "job/model_evaluation.h"

#include "base/binary_codec.h"
#include "ml/inference/latency.h"
#include "model/evaluation/latency_cost.h"
#include "model/evaluation/leaderboard.h"
#include "model/evaluation/measurement.h"
#include "model/evaluation/plots.h"
#include "model/evaluation/totals.h"
#include "model/evaluation/trained_model.h"

namespace gradmill::job {

auto as_tuple(MaybeConst<ModelEvaluation> auto& evaluated) {
  return std::tie(evaluated.candidates,
                  evaluated.metrics,
                  evaluated.confusions,
                  evaluated.quality_warning,
                  evaluated.intervals.residual_quantiles,
                  evaluated.intervals.difficulty,
                  evaluated.rows_left_out,
                  evaluated.decision.positive_class,
                  evaluated.decision.factors,
                  evaluated.plots,
                  evaluated.leaderboard);
}

namespace {

/// Adds the latency of an ensemble on a table, and what a limit on that latency has cost.
void add_latency(Leaderboard& board,
                 const JobSpecification& specification,
                 std::span<const Blob> results,
                 const evaluation::TrainedMembers& trained,
                 const BlobLoader& load,
                 const std::stop_token& stop) {
  const EnsemblePlan* const plan = specification.ensemble();
  if (plan == nullptr || plan->table.encoder.empty() || plan->table.backbone ||
      !plan->runtime.empty()) {
    return;
  }
  board.latency = ml::model_latency(plan->portfolio.problem(), trained.members);
  if (plan->portfolio.latency_max > 0) {
    const evaluation::LatencyCost cost =
        evaluation::latency_cost(specification, results, load, stop);
    board.unlimited_latency = cost.unlimited_latency;
    board.loss_increase = cost.loss_increase;
  }
}

}  // namespace

ModelEvaluation evaluate_results(const JobSpecification& specification,
                                 std::span<const Blob> results,
                                 std::span<const double> errors,
                                 const BlobLoader& load,
                                 const std::stop_token& stop,
                                 bool is_final) {
  evaluation::TrainedMembers trained = evaluation::trained_members(specification, results);
  if (is_final) {
    evaluation::balance_totals(specification, trained, load, stop);
  }
  const evaluation::Measurement measured = evaluation::measure(specification, trained, load, stop);
  Metrics metrics = measured.scores.metrics();
  if (const std::optional<double> threshold = measured.decision.threshold()) {
    metrics[kThresholdKey] = *threshold;
  } else if (const auto offsets = std::ranges::count_if(measured.decision.factors,
                                                        [](double factor) { return factor != 1; });
             offsets > 0) {
    metrics["class_offsets"] = static_cast<double>(offsets);
  }
  if (measured.unrepeated && measured.unrepeated->rows() > 0) {
    metrics["unrepeated_rows"] = static_cast<double>(measured.unrepeated->rows());
    for (const auto& [name, value] : measured.unrepeated->metrics()) {
      if (name == "accuracy" || name == "log_loss" || name == "rmse" ||
          name == specification.training().metric) {
        metrics["unrepeated_" + name] = value;
      }
    }
  }
  if (const auto backbone = evaluation::trained_backbone(specification, results)) {
    metrics.insert(backbone->scores.begin(), backbone->scores.end());
  }
  const ml::HeldOut& held_out =
      specification.ensemble() != nullptr ? trained.selection.out_of_fold : measured.sample;
  const ml::Problem problem = specification.learner()->problem();
  const evaluation::Plots plots =
      problem.is_multi_label || !is_final
          ? evaluation::Plots()
          : evaluation::plots_of(measured.scores, problem.class_count());
  Leaderboard board;
  if (is_final) {
    board = evaluation::make_leaderboard(
        specification, results, trained.selection.candidates, measured, metrics);
    add_latency(board, specification, results, trained, load, stop);
  }
  return {trained.selection.candidates,
          metrics,
          measured.scores.confusions(),
          evaluation::quality_warning(specification, measured.scores, metrics, errors),
          is_final ? evaluation::calibrate_intervals(specification, held_out, load)
                   : evaluation::IntervalCalibration(),
          measured.rows_left_out,
          measured.decision,
          evaluation::plots_text(plots),
          encode_leaderboard(board),
          trained.offsets};
}

std::string encode_evaluation(const ModelEvaluation& evaluated) {
  return encode_binary(std::pair(evaluated, evaluated.offsets));
}

ModelEvaluation decode_evaluation(std::string_view bytes) {
  BinaryReader reader{bytes};
  auto evaluated = reader.next<ModelEvaluation>();
  if (!reader.rest.empty()) {  // The evaluations in a store of schema 5 have no offsets.
    reader.read(evaluated.offsets);
  }
  return evaluated;
}

}  // namespace gradmill::job
