#include "engine/recipe.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <vector>

#include "engine/row_split.h"
#include "ml/ensemble.h"
#include "ml/hyperparameters.h"
#include "table/relevance.h"

namespace gradmill::engine {
namespace {

constexpr std::size_t kRowsOfSmallTable = 4000;
constexpr std::size_t kBins = 16;

ml::Topology topology_for(const DataShape& data, const std::vector<std::uint32_t>& hidden) {
  ml::Topology topology = {{data.features, data.outputs}};
  topology.units.insert(topology.units.begin() + 1, hidden.begin(), hidden.end());
  return topology;
}

void apply_overrides(const TrainingOptions& options, ml::TrainingRule& rule) {
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    if (options.given.contains(parameter.name)) {
      parameter.set(rule, parameter.get(options.rule));
    }
  }
}

std::vector<std::uint32_t> hidden_for(std::size_t rows, Effort effort) {
  if (effort == Effort::kFast || rows < 500) {
    return {128, 128};
  }
  return {effort == Effort::kAccurate && rows >= 10'000 ? 512U : 256U, 256};
}

/// Returns enough epochs for 1200 steps of 64 rows (small tables) or 2400 steps of 128 rows, up to
/// 240. The minimum is 48 epochs, falling to 10 for very large tables.
double epochs_for(std::size_t rows) {
  const auto count = static_cast<double>(rows);
  const double rows_of_steps = rows < kRowsOfSmallTable ? 1200 * 64 : 2400 * 128;
  return std::clamp(rows_of_steps / count, std::clamp(1.5e6 / count, 10.0, 48.0), 240.0);
}

/// Applies the fast preset: half the members and fewer epochs. Problems with many classes keep more
/// of their epochs, because each class needs enough updates.
void apply_fast_preset(ml::TrainingRule& rule) {
  rule.members /= 2;
  rule.learning_rate = 0.006;
  rule.epochs = static_cast<std::uint32_t>(rule.epochs *
                                           std::clamp(rule.topology.outputs() / 25.0, 0.32, 1.0));
}

/// Returns the default recipe's training rule for an ensemble member, with user overrides applied.
ml::TrainingRule recipe_rule(const DataShape& data, const TrainingOptions& options) {
  ml::TrainingRule rule = options.rule;
  rule.topology = topology_for(
      data,
      options.given.contains("hidden") ? options.hidden : hidden_for(data.rows, options.effort));
  rule.objective = data.objective;
  rule.batch_size =
      options.given.contains("batch-size")
          ? static_cast<std::uint32_t>(std::min<std::size_t>(rule.batch_size, data.rows))
      : data.rows < kRowsOfSmallTable ? 64
                                      : 128;
  rule.learning_rate = 0.006 * std::sqrt(rule.batch_size / 128.0);
  rule.epochs = static_cast<std::uint32_t>(epochs_for(data.rows));
  rule.label_smoothing = 0;  // Smoothing would inflate the probabilities of rare classes.
  rule.dropout = 0.15;
  rule.dropout_fade = 0.5;
  rule.learning_rate_fan_in = 100;
  rule.smooth_start = ml::has_classes(data.objective) && options.init_from.empty() ? 0.7 : 0;
  rule.members = 8;
  if (options.effort == Effort::kFast) {
    apply_fast_preset(rule);
  } else if (options.effort == Effort::kAccurate) {
    rule.members *= 2;  // More folds also mean more rows per member; more epochs helped less.
    rule.smooth_start = rule.smooth_start > 0 ? 1.5 : 0;
  }
  apply_overrides(options, rule);
  rule.members = static_cast<std::uint32_t>(std::min<std::size_t>(rule.members, data.rows));
  return rule;
}

/// Returns whether an ensemble is too costly: each member holds all rows and runs all epochs.
bool is_too_large_for_ensemble(const DataShape& data, const ml::TrainingRule& rule) {
  constexpr double kOperations = 2.5e12;  // Floating-point operations per member.
  constexpr std::size_t kBytes = std::size_t{256} << 20U;
  constexpr std::size_t kLargeTableRows = 100'000;
  const double operations =
      6.0 * static_cast<double>(ml::parameter_count(rule.topology) * data.rows) * rule.epochs;
  return data.rows * data.features * sizeof(float) > kBytes ||
         (data.rows > kLargeTableRows && operations > kOperations);
}

/// Plans a single network for a large table, spreading the epochs over short rounds. Server
/// momentum recovers the progress lost by averaging parallel updates (Wang et al., SlowMo, 2020).
TrainingPlan large_table_plan(const DataShape& data,
                              const TrainingOptions& options,
                              const ml::TrainingRule& member_rule) {
  TrainingPlan plan;
  ml::TrainingRule& rule = plan.rule = member_rule;
  rule.members = 0;
  rule.steps_per_round = 32;
  rule.dropout = 0;
  rule.smooth_start = 0;
  // Server momentum raises the effective learning rate, which only the short fast preset needs.
  rule.learning_rate /= options.effort == Effort::kFast ? 1 : 3;
  apply_overrides(options, rule);
  rule.epochs = 0;  // Here the epoch count determines the number of rounds, not their length.
  const std::size_t rows_per_round =
      shard_count(data.rows, data.features) * rule.steps_per_round * rule.batch_size;
  const bool doubles_epochs =
      options.effort == Effort::kAccurate && !options.given.contains("epochs");
  const std::uint32_t passes = member_rule.epochs * (doubles_epochs ? 2 : 1);
  // Saturate so that check_specification() rejects an excessive count.
  plan.rounds = static_cast<std::uint32_t>(
      std::min<std::size_t>(1 + data.rows * passes / rows_per_round, UINT32_MAX));
  plan.validate_every = 1 + plan.rounds / 20;
  plan.server = {ml::ServerOptimizer::kMomentum, 1, 0.8};
  plan.keep_best = true;
  // With a rare class, all rounds have the same error rate, and the first would be kept.
  plan.metric = ml::has_classes(data.objective) ? "log_loss" : "";
  return plan;
}

TrainingPlan explicit_round_plan(const DataShape& data, const TrainingOptions& options) {
  TrainingPlan plan;
  plan.rule = options.rule;
  plan.rule.topology = topology_for(data, options.hidden);
  plan.rule.objective = data.objective;
  plan.server = options.server;
  plan.rounds = options.rounds;
  plan.validate_every = options.validate_every;
  plan.early_stop = options.early_stop;
  plan.keep_best = !options.shards_by_file();
  const bool has_classes = ml::has_classes(data.objective);
  if (!has_classes && !options.given.contains("label-smoothing")) {
    plan.rule.label_smoothing = 0;
  }
  if (options.uses_preset_learning_rate) {
    // Preset learning rates were tuned on eleven shards, whose gradient noise averages out.
    // Regression needs a lower rate because its gradient, unlike that of softmax, is unbounded.
    const auto shards = static_cast<double>(shard_count(data.rows, data.features));
    plan.rule.learning_rate *= std::min(1.0, shards / 11) * (has_classes ? 1 : 0.1);
  }
  return plan;
}

/// Returns the numeric columns with no univariate relevance to the label, if they dominate a table
/// that also has a clearly relevant column. Their bins would outnumber the rows and cause
/// overfitting. Otherwise returns nothing, because many weak features may be the only signal.
std::set<std::size_t> noise_columns(const table::Table& table,
                                    const table::Schema& schema,
                                    std::span<const std::uint32_t> rows) {
  constexpr double kWeakRelevance = 2;
  constexpr double kStrongRelevance =
      12;  // Not reached by chance, even among thousands of noise columns.
  std::set<std::size_t> numbers;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (schema.is_feature(n) && schema.columns[n].type == table::ColumnType::kNumber &&
        schema.columns[n].values > 3) {
      numbers.insert(n);
    }
  }
  if (schema.targets.size() > 1 || numbers.size() * kBins <= rows.size()) {
    return {};
  }
  const table::LabelGroups labels = table::label_groups(table, schema, rows);
  std::set<std::size_t> weak;
  bool has_strong_column = false;
  for (const std::size_t n : numbers) {
    const double relevance = table::relevance_score(table.columns[n], labels);
    has_strong_column = has_strong_column || relevance > kStrongRelevance;
    if (relevance < kWeakRelevance) {
      weak.insert(n);
    }
  }
  const bool is_mostly_noise =
      4 * weak.size() >= 3 * numbers.size() && weak.size() * kBins > rows.size();
  return has_strong_column && is_mostly_noise ? weak : std::set<std::size_t>();
}

}  // namespace

table::EncoderOptions encoder_options(const table::Table& table,
                                      const table::Schema& schema,
                                      std::span<const std::uint32_t> rows,
                                      const TrainingOptions& options) {
  constexpr std::size_t kWide = 200;
  constexpr std::size_t kBytesOfBins = std::size_t{384} << 20U;
  if (!options.uses_default_recipe()) {
    return {.standardizes = false};
  }
  std::size_t binned = 0;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    const table::ColumnSummary& column = schema.columns[n];
    binned +=
        schema.is_feature(n) && column.type != table::ColumnType::kCategory && column.values > 3
            ? 1U
            : 0U;
  }
  const std::size_t affordable_bins =
      kBytesOfBins / std::max<std::size_t>(1, binned * schema.rows * sizeof(float));
  return {.bins = binned > kWide ? 0 : std::min(kBins, affordable_bins),
          .downweighted = noise_columns(table, schema, rows)};
}

TrainingPlan plan_for(const DataShape& data, const TrainingOptions& options) {
  if (!options.uses_default_recipe()) {
    return explicit_round_plan(data, options);
  }
  TrainingPlan plan;
  plan.rule = recipe_rule(data, options);
  plan.rounds = ml::fit_count(plan.rule);
  const bool takes_rounds = !options.given.contains("members") && plan.rule.search == 0 &&
                            is_too_large_for_ensemble(data, plan.rule);
  return takes_rounds ? large_table_plan(data, options, plan.rule) : plan;
}

}  // namespace gradmill::engine
