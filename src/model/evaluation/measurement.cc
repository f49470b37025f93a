#include "model/evaluation/measurement.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/stop.h"
#include "base/time.h"
#include "ml/ensemble/decision_tuning.h"
#include "ml/inference/predictor.h"
#include "model/evaluation/leaderboard.h"
#include "model/evaluation/totals.h"
#include "model/evaluation/trained_model.h"
#include "model/formats/shard_blob.h"
#include "protocol/row_mask.h"

namespace gradmill::evaluation {
namespace {

/// Adds a job's held-out rows to a Measurement.
class RowScorer {
 public:
  RowScorer(const JobSpecification& specification, ml::Decision decision, std::uint64_t rows)
      : problem_(specification.learner()->problem()),
        is_double_(specification.rounds() != nullptr &&
                   specification.rounds()->rule.precision == ml::Precision::kDouble),
        shards_(specification.training().validation.size()),
        tunes_decision_(specification.training().tunes_decision),
        sample_stride_(1 + rows * problem_.outputs / ml::kHeldOutValuesMax),
        result_{.scores = ml::Scores(labels_of(specification),
                                     rows,
                                     problem_.is_multi_label,
                                     specification.training().positive_class),
                .decision = std::move(decision)},
        unrepeated_rows_(specification.training().table.unrepeated_rows) {
    if (!unrepeated_rows_.empty()) {
      result_.unrepeated = result_.scores;
    }
  }

  void add_out_of_fold(const ml::HeldOut& held_out, const TrainingPlan& plan) {
    const std::size_t width = problem_.outputs;
    for (std::size_t row = 0; row < held_out.rows.size(); ++row) {
      const std::span<const double> outputs(&held_out.outputs[row * width], width);
      const double weight =
          plan.has_sample_weights && !held_out.weights.empty() ? held_out.weights[row] : 1;
      if (ml::has_classes(problem_.objective)) {
        const auto label = static_cast<std::uint32_t>(held_out.truth[row]);
        add_class(label,
                  outputs,
                  label < plan.class_weights.size() ? weight / plan.class_weights[label] : weight,
                  held_out.rows[row]);
      } else {
        add_targets({&held_out.truth[row * width], width}, outputs, weight, held_out.rows[row]);
      }
    }
  }

  void add_shard(const formats::ShardView& shard,
                 std::size_t number,
                 ml::Predictor& predictor,
                 const std::stop_token& stop) {
    constexpr std::uint32_t kChunkRows = 256;
    const std::size_t width = problem_.outputs;
    const std::uint32_t rows = shard.rows;
    std::vector<double> all(std::min(rows, kChunkRows) * width);
    for (std::uint32_t done = 0; done < rows; done += kChunkRows) {
      throw_if_stopped(stop);
      const ml::Shard chunk =
          formats::decode_rows(shard, done, std::min(kChunkRows, rows - done), 1);
      std::visit(
          [&](const auto& values) {
            predictor.predict_outputs({chunk.rows, chunk.features, values.data()}, all.data());
          },
          chunk.values);
      for (std::size_t row = 0; row < chunk.rows; ++row) {
        const std::span<const double> outputs(&all[row * width], width);
        const double weight = chunk.weights.empty() ? 1 : chunk.weights[row];
        const std::size_t index = (done + row) * shards_ + number;
        if (chunk.target_count == 0) {
          add_class(chunk.labels[row], outputs, weight, index);
        } else {
          add_targets({&chunk.targets[row * width], width}, outputs, weight, index);
        }
      }
    }
  }

  [[nodiscard]] Measurement finish() { return std::move(result_); }

 private:
  /// Passes `outcome` to Scores::add(). `index` is that of ml::HeldOut::rows.
  void score(std::size_t index, const auto&... outcome) {
    result_.scores.add(outcome...);
    if (mask_has_row(unrepeated_rows_, index)) {
      result_.unrepeated->add(outcome...);
    }
  }

  void add_class(std::uint32_t label,
                 std::span<const double> probabilities,
                 double weight,
                 std::size_t index) {
    if (std::isnan(probabilities.front())) {
      score(index, label, problem_.outputs, std::span<const double>(), weight);
      return;
    }
    if (ml::HeldOut& sample = result_.sample;
        tunes_decision_ && result_.scores.rows() % sample_stride_ == 0) {
      sample.truth.push_back(label);
      sample.weights.push_back(static_cast<float>(weight));
      sample.outputs.insert(sample.outputs.end(), probabilities.begin(), probabilities.end());
    }
    score(index, label, result_.decision.choose(probabilities), probabilities, weight);
  }

  /// Returns whether the standardized targets fit the kernel's precision. Per-round validation
  /// skips rows that do not, and the metrics must agree with it.
  [[nodiscard]] bool fit_precision(std::span<const double> targets) const {
    std::size_t column = problem_.row_width;
    return is_double_ || std::all_of(targets.begin(), targets.end(), [&](double target) {
             return std::abs(
                        ml::standardized<double>(target, problem_.standardization, column++)) <=
                    std::numeric_limits<float>::max();
           });
  }

  void add_targets(std::span<const double> targets,
                   std::span<const double> predicted,
                   double weight,
                   std::size_t index) {
    if (std::isnan(predicted.front()) || !fit_precision(targets)) {
      ++result_.rows_left_out;
      return;
    }
    if (ml::HeldOut& sample = result_.sample; result_.scores.rows() % sample_stride_ == 0) {
      sample.rows.push_back(static_cast<std::uint32_t>(index));
      sample.truth.insert(sample.truth.end(), targets.begin(), targets.end());
      sample.weights.push_back(static_cast<float>(weight));
      sample.outputs.insert(sample.outputs.end(), predicted.begin(), predicted.end());
    }
    score(index, targets, predicted, weight);
  }

  const ml::Problem problem_;
  const bool is_double_;
  const std::size_t shards_;
  const bool tunes_decision_;
  const std::uint64_t sample_stride_;
  Measurement result_;
  const std::string_view unrepeated_rows_;
};

Measurement measure_with(const ml::Decision& decision,
                         const JobSpecification& specification,
                         const TrainedMembers& trained,
                         const BlobLoader& load,
                         const std::stop_token& stop) {
  const std::vector<BlobRef>& shards = specification.training().validation;
  if (shards.empty() || trained.members.empty()) {
    RowScorer scorer(specification, decision, trained.selection.out_of_fold.rows.size());
    scorer.add_out_of_fold(trained.selection.out_of_fold, specification.training());
    return scorer.finish();
  }
  std::uint64_t rows = 0;
  for (const BlobRef& shard : shards) {
    rows += formats::view_shard(*load(shard).bytes).rows;
  }
  RowScorer scorer(specification, decision, rows);
  ml::Predictor predictor(trained_problem(specification, trained),
                          trained.members,
                          trained_crosses(specification, trained.members, load));
  for (std::size_t n = 0; n < shards.size(); ++n) {
    scorer.add_shard(formats::view_shard(*load(shards[n]).bytes), n, predictor, stop);
  }
  return scorer.finish();
}

}  // namespace

ml::Decision trained_decision(const JobSpecification& specification,
                              const TrainedMembers& trained,
                              const BlobLoader& load,
                              const std::stop_token& stop) {
  const TrainingPlan& plan = specification.training();
  if (!plan.tunes_decision) {
    return {plan.positive_class};
  }
  // Without its members, an ensemble is measured out of fold.
  const TrainedMembers source = specification.ensemble() != nullptr
                                    ? TrainedMembers{.selection = trained.selection}
                                    : trained;
  const Measurement untuned = measure_with({}, specification, source, load, stop);
  return ml::tune_decision(untuned.sample, plan.metric, plan.positive_class);
}

Measurement measure(const JobSpecification& specification,
                    const TrainedMembers& trained,
                    const BlobLoader& load,
                    const std::stop_token& stop) {
  const ml::Decision decision = trained_decision(specification, trained, load, stop);
  return measure_with(decision, specification, trained, load, stop);
}

ValidationResult validate(const JobSpecification& specification,
                          std::span<const Blob> results,
                          const BlobLoader& load,
                          const std::stop_token& stop) {
  const TimePoint start = TimePoint::clock::now();
  const EnsemblePlan* const ensemble = specification.ensemble();
  // Cross-validation needs no members, and assembling them would copy all parameters.
  const TrainedMembers trained =
      ensemble != nullptr && ensemble->validation.empty()
          ? TrainedMembers{.selection =
                               ml::select_ensemble(ensemble->portfolio, fit_records(results))}
          : trained_members(specification, results);
  const Measurement measured = measure(specification, trained, load, stop);
  const Metrics metrics = measured.scores.metrics();
  return validation_result(specification,
                           metrics,
                           to_seconds(TimePoint::clock::now() - start),
                           measured.rows_left_out,
                           trained.selection.candidates);
}

ValidationResult validation_result(const JobSpecification& specification,
                                   const Metrics& metrics,
                                   double seconds,
                                   std::uint64_t rows_left_out,
                                   std::span<const ml::CandidateResult> candidates) {
  const EnsemblePlan* const plan = specification.ensemble();
  const Metric& metric = metric_by_name(metric_name(specification), specification.objective());
  const std::optional<double> value = value_of(metric, metrics);
  return {.error = value_of(metric_by_name("", specification.objective()), metrics)
                       .value_or(std::numeric_limits<double>::quiet_NaN()),
          .seconds = seconds,
          .rows_left_out = rows_left_out,
          .cost = value ? std::optional(metric.cost(*value)) : std::nullopt,
          .score = value,
          .leaderboard = plan != nullptr
                             ? encode_leaderboard(provisional_leaderboard(*plan, candidates))
                             : ""};
}

}  // namespace gradmill::evaluation
