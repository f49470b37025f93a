// Plans one network that is trained in explicit rounds.
#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/error.h"
#include "pipeline/plan/learners.h"
#include "pipeline/plan/metric_choice.h"
#include "pipeline/plan/planning.h"
#include "pipeline/plan/row_split.h"
#include "pipeline/plan/split_warnings.h"

namespace gradmill::pipeline {
namespace {

/// Returns whether label smoothing changes the mean probability of a class by more than 2 %.
bool distorts_class_shares(const table::Schema& schema, double smoothing) {
  double mean = 0;
  for (const table::ValueFrequency& label : schema.classes) {
    mean += static_cast<double>(label.rows) / static_cast<double>(schema.classes.size());
  }
  return std::ranges::any_of(schema.classes, [&](const table::ValueFrequency& label) {
    return smoothing * std::abs(mean / static_cast<double>(label.rows) - 1) > 0.02;
  });
}

RoundsPlan configure_rounds(const DataShape& data,
                            const table::Schema& schema,
                            const TrainingOptions& options) {
  RoundsPlan plan;
  plan.rule = options.rule;
  plan.rule.topology = {{data.features, data.outputs}};
  std::vector<std::uint32_t>& units = plan.rule.topology.units;
  units.insert(units.begin() + 1, options.hidden.begin(), options.hidden.end());
  plan.rule.objective = data.objective;
  plan.server = options.server;
  plan.rounds = options.rounds;
  plan.validate_every = options.validate_every;
  plan.early_stop = options.early_stop;
  plan.keep_best = !options.shards_by_file();
  const bool has_classes = ml::has_classes(data.objective);
  if (!options.given.contains("label-smoothing") &&
      (!has_classes || distorts_class_shares(schema, plan.rule.label_smoothing))) {
    plan.rule.label_smoothing = 0;
  }
  if (data.targets.is_multi_label) {
    if (options.shards_by_file()) {
      throw invalid_option("optimizer",
                           "multi-label classification cannot use optimizer gd",
                           {"task", "regression", "choose another optimiser, or use {}"});
    }
    plan.rule.output.link = ml::Link::kLogit;
  }
  if (const auto output = output_for_metric(data, options.metric);
      output && !options.shards_by_file()) {
    plan.rule.output = *output;
  }
  if (options.uses_preset_learning_rate) {
    // Preset learning rates were tuned on eleven shards, whose gradient noise averages out.
    // Regression needs a lower rate because its gradient, unlike that of softmax, is unbounded.
    const auto shards = static_cast<double>(shard_count(data.rows, data.features));
    plan.rule.learning_rate *= std::min(1.0, shards / 11) * (has_classes ? 1 : 0.1);
  }
  check_network_size(plan.rule);
  return plan;
}

/// Removes the validation rows from `planning.rows`, and returns them.
model::Rows hold_out_rows(Planning& planning, const RowGroups& groups) {
  if (planning.counts == CountFolds::kDivided) {
    planning.rows = repeat_rows(planning.rows, kHoldOutParts);
  }
  return hold_out_fold(planning.sample(), planning.schema, planning.rows, groups);
}

void report_held_out_rows(Planning& planning, std::size_t rows) {
  const std::string count =
      (planning.training.has_all_labelled_rows() ? "" : "about ") + std::to_string(rows);
  if (planning.schema.time) {
    planning.warn(
        {.code = "latest_rows_held_out",
         .column = planning.schema.columns[*planning.schema.time].name,
         .message = fmt::format("training in rounds only validates on the latest {} rows, "
                                "so the model misses any recent change",
                                count),
         .remedy = {"strategy", "ensemble", "use {} to train on them too"}});
  } else if (planning.counts != CountFolds::kDivided) {
    planning.note({.code = "rows_held_out",
                   .message = count + " rows are held out for validation",
                   .remedy = {.option = "validation", .advice = "use {} to supply your own"}});
  }
}

}  // namespace

Training plan_rounds(Planning& planning) {
  const TrainingOptions& options = planning.options;
  const TableProfile& profile = planning.training;
  const bool holds_out = planning.validation == nullptr;
  const RowGroups groups = holds_out ? find_fold_groups(planning) : RowGroups();
  Training training;
  if (!profile.has_all_labelled_rows()) {
    const bool is_random = groups.sizes.empty() && !planning.schema.time;
    const std::size_t parts = is_random
                                  ? hold_out_interval(profile.extrapolate(planning.rows.size()))
                                  : groups.fold_count(kHoldOutParts);
    training.placement.hashed = holds_out ? hash_rule(planning, parts) : HashRule();
    training.placement.hashed->by_file = options.shards_by_file();
  }
  if (holds_out) {  // The held-out rows must not leak into the encoder.
    training.held_out = hold_out_rows(planning, groups);
  }
  const DataShape& shape = training.shape =
      fit_encoder(planning, profile.extrapolate(planning.rows.size() + training.held_out.size()));
  const RoundsPlan plan = configure_rounds(shape, planning.schema, options);
  check_data_scopes(shape, options, !holds_out);
  check_learners(shape, options);
  training.specification.plan = plan;
  training.link = plan.rule.output.link;

  if (options.shards_by_file()) {
    const std::vector<std::string>& files = planning.facts.files.training;
    training.shards = split_by_file(planning.rows, profile.origins(), files.size());
    planning.warn({.code = "skewed_shards",
                   .message = class_skew_warning(
                       profile.sample(), files, planning.signature, training.shards),
                   .remedy = {.option = "optimizer", .advice = "or use another {}"}});
  } else {
    training.shards = split_round_robin(planning.rows, shard_count(shape.rows, shape.features));
  }
  training.placement.training_shards = static_cast<std::uint32_t>(training.shards.size());
  if (holds_out) {
    const std::optional<HashRule>& hashed = training.placement.hashed;
    training.held_out_rows = hashed && groups.sizes.empty() && !planning.schema.time
                                 ? shape.rows / hashed->folds
                                 : profile.extrapolate(training.held_out.size());
    report_held_out_rows(planning, training.held_out_rows);
  }
  return training;
}

}  // namespace gradmill::pipeline
