#include "pipeline/plan/recipe.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "ml/config/hyperparameters.h"
#include "ml/crosses/cross.h"
#include "ml/ensemble/portfolio.h"
#include "ml/learners/mlp/growth.h"
#include "pipeline/options/option_scope.h"
#include "pipeline/plan/candidates.h"
#include "pipeline/plan/latency_limit.h"
#include "pipeline/plan/learners.h"
#include "pipeline/plan/metric_choice.h"

namespace gradmill::pipeline {
namespace {

/// Returns whether the user has left the choice of networks to validation.
bool may_compare_candidates(const DataShape& data, const TrainingOptions& options) {
  return !data.inputs.empty() && options.rule.optimizer == ml::Optimizer::kAdam &&
         !options.given.contains("members") && !options.given.contains("hidden") &&
         !options.given.contains("epochs");
}

/// Returns the networks that the pilot fits compare.
std::vector<NetworkRecipe> listed_networks(const DataShape& data, const TrainingOptions& options) {
  const NetworkRecipe for_text = text_network(data, options.effort);
  if (has_only_text(data)) {
    if (!may_compare_candidates(data, options) || data.outputs > ml::kCrossLabelsMax ||
        options.values.contains("activation")) {
      return {for_text};
    }
    if (options.effort == Effort::kFast) {
      return {ml::has_classes(data.objective) ? linear_text_model(data) : for_text};
    }
    return {for_text, linear_text_model(data)};
  }
  if (options.effort == Effort::kFast) {
    return {fast_network(data)};
  }
  if (!may_compare_candidates(data, options)) {
    return {single_network(data)};
  }
  // Text that is only noise, such as names, is easily overfitted, so most candidates ignore text.
  std::vector<NetworkRecipe> networks = default_networks(data);
  for (std::size_t n = 0; n < networks.size(); ++n) {
    networks[n].reads_text = n == 1;
  }
  if (count_fields(data.inputs, ml::InputEncoding::kBag) > 0) {
    networks.push_back(for_text);
  }
  return networks;
}

/// Compares the candidates on a few folds, and then trains the useful ones on all. Costly
/// candidates get fewer folds.
ml::Portfolio small_table_portfolio(const DataShape& data, std::vector<ml::TrainingConfig>& rules) {
  constexpr double kWorkOfCostlyFit = 2e11;
  constexpr std::uint32_t kEmbeddingRowsToGrowMax = 8192;
  std::uint32_t pilot_folds = data.rows < 10'000 ? 4 : 2;

  if (rules.size() > 1 && ml::fit_work(rules.front(), data.rows) > kWorkOfCostlyFit) {
    pilot_folds = 1;
    for (ml::TrainingConfig& rule : rules) {
      rule.members = std::min(rule.members, 5U);
    }
  }
  return {.pilot_folds = std::min(pilot_folds, rules.front().members),
          .may_grow = rules.size() > 1 && data.rows >= kRowsToGrow &&
                      data.inputs.embedding_rows() <= kEmbeddingRowsToGrowMax};
}

/// With many rows, work gains more in longer and larger fits than in further members.
ml::Portfolio large_table_portfolio(const DataShape& data,
                                    const TrainingOptions& options,
                                    std::vector<ml::TrainingConfig>& rules) {
  constexpr std::uint32_t kFolds = 16;
  const std::uint32_t usual = training_shard_count(data, options) > 1 ? 1 : 2;
  const std::uint32_t members = large_table_members(data, options);
  for (ml::TrainingConfig& rule : rules) {
    rule.members = std::min(std::max(members, kFolds), data.folds_max);
  }
  return {.pilot_folds = usual,
          .may_grow = options.effort != Effort::kFast && may_compare_candidates(data, options),
          .growth_steps = 3,
          .members_max = members};
}

}  // namespace

void DataShape::set_columns(const table::Encoder& encoder, const std::string& time) {
  columns = encoder.columns().size();
  inputs = encoder.input_layout();
  day_fields.clear();
  time_values.clear();
  std::size_t field = 0;
  for (std::size_t n = 0; n < columns && encoder.is_compact(); ++n) {
    const table::EncodedColumn& column = encoder.columns()[n];
    const ml::InputLayout own = {table::compact_fields(column)};
    const auto* const number = std::get_if<table::NumericInput>(&column.input);
    if (number != nullptr && column.name == time) {
      const std::size_t end = encoder.offsets()[n] + own.row_width();
      time_values = {encoder.offsets()[n]};
      if (!number->periods.empty() && number->periods.back() > 365 * 86'400) {
        time_values.insert(time_values.end(), {end - 2, end - 1});
      }
      if (!number->codes.empty()) {  // No day recurs, so a model of it would only absorb the rest.
        inputs.fields[field + 1].encoding = ml::InputEncoding::kIgnored;
      }
    } else if (number != nullptr && !number->date_format.empty() && !number->codes.empty()) {
      day_fields.push_back(field + 1);
    }
    field += own.fields.size();
  }
}

table::EncoderOptions encoder_options(const table::Schema& schema,
                                      const TrainingOptions& options,
                                      bool is_head) {
  constexpr std::size_t kBinnedColumnsMax = 200;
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
  const std::size_t bins = binned > kBinnedColumnsMax ? 0 : 16;
  if (is_head) {
    return {.bins = bins};
  }
  return {.bins = bins,
          .max_categories = SIZE_MAX,
          .min_category_rows = 1,
          .is_compact = true,
          .finds_codes = bins > 0};
}

void check_data_scopes(const DataShape& data,
                       const TrainingOptions& options,
                       bool has_validation_data) {
  const bool is_ensemble = options.uses_default_recipe();
  const OptionValues& values = options.values;
  const auto has = [&](ml::InputEncoding encoding) {
    return count_fields(data.inputs, encoding) > 0;
  };
  check_scope(values, scope::kSplit, is_ensemble || !has_validation_data);
  check_scope(values, scope::kSingleLabel, ml::has_classes(data.objective) || data.outputs == 1);
  check_scope(values, scope::kClassification, ml::has_classes(data.objective));
  check_scope(
      values, scope::kDropout, values.contains("dropout") ? options.rule.dropout > 0 : is_ensemble);
  check_scope(values, scope::kCompactRows, !data.inputs.empty());
  check_scope(values, scope::kEmbeddings, data.inputs.embedding_rows() > 0);
  check_scope(values, scope::kCategoryEmbeddings, has(ml::InputEncoding::kEmbedding));
  check_scope(values, scope::kTextEmbeddings, has(ml::InputEncoding::kBag));
}

void apply_overrides(const TrainingOptions& options, ml::TrainingConfig& rule) {
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    if (options.given.contains(parameter.name)) {
      parameter.set(rule, parameter.get(options.rule));
    }
  }
}

void check_network_size(const ml::TrainingConfig& rule) {
  const std::uint32_t features = std::max(rule.topology.features(), ml::row_width(rule));
  if (features > ml::kUnitsMax) {
    throw invalid_input(Diagnostic{
        .code = "too_many_features",
        .message = fmt::format(
            "the columns encode to {} features, but the limit is {}", features, ml::kUnitsMax),
        .remedy = {.option = "ignore", .advice = "use {} to exclude columns"}});
  }
  if (ml::parameter_count(rule.topology) == 0) {
    throw invalid_input(
        fmt::format("a network with {} features and {} {} would have more than {} parameters; use "
                    "fewer hidden units",
                    features,
                    rule.topology.outputs(),
                    ml::has_classes(rule.objective) ? "classes" : "targets",
                    ml::kParametersMax));
  }
}

ml::OutputTransform default_output(const DataShape& data, const TrainingOptions& options) {
  if (const auto output = output_for_metric(data, options.metric)) {
    return *output;
  }
  const TargetProfile& targets = data.targets;
  ml::OutputTransform output = {targets.is_multi_label ? ml::Link::kLogit : ml::Link::kIdentity};
  if (data.inputs.empty()) {  // A head.
    return output;
  }
  if (targets.is_non_negative) {
    output.lowest = 0;
  }
  if (targets.is_skewed) {
    // The gamma deviance would spend the model on telling tiny values from zero.
    output.link =
        targets.spans_magnitudes && !targets.has_mass_at_floor ? ml::Link::kGamma : ml::Link::kLog;
    output.highest = 2 * targets.largest;  // Bounds exponential extrapolation.
  }
  return output;
}

EnsembleRecipe ensemble_recipe(const DataShape& data, const TrainingOptions& options) {
  const std::vector<NetworkRecipe> networks = listed_networks(data, options);
  std::vector<ml::TrainingConfig> rules;
  rules.reserve(networks.size());
  for (const NetworkRecipe& network : networks) {
    rules.push_back(make_candidate(network, data, options));
  }
  check_network_size(rules.front());

  ml::Portfolio portfolio = is_large(data) ? large_table_portfolio(data, options, rules)
                                           : small_table_portfolio(data, rules);
  portfolio.latency_max = options.max_latency;
  portfolio.is_temporal = !options.columns.time.empty();
  std::vector<Candidate> candidates = options.recipe ? repeated_candidates(data, options)
                                                     : listed_candidates(data, options, networks);
  if (options.max_latency > 0) {
    candidates.append_range(faster_candidates(candidates, data, options, rules.front().members));
  }
  if (options.recipe) {
    portfolio.pilot_folds = rules.front().members;
    portfolio.may_grow = false;
  } else {
    const std::vector<Candidate> further =
        further_candidates(data, options, networks.front(), candidates);
    candidates.append_range(further);
    portfolio.further = static_cast<std::uint32_t>(further.size());
  }
  for (const Candidate& candidate : candidates) {
    portfolio.candidates.push_back(make_learner(candidate, data, options, rules.front().members));
  }
  return {std::move(portfolio),
          std::move(rules),
          training_shard_count(data, options),
          std::move(candidates)};
}

std::size_t training_shard_count(const DataShape& data, const TrainingOptions& options) {
  constexpr std::size_t kWholeFitRowsMax = 2'000'000;
  constexpr std::size_t kWholeFitBytesMax = std::size_t{256} << 20U;
  const std::size_t bytes = data.rows * data.features * sizeof(float);
  const bool has_columns = has_table_columns(data);
  if (options.strategy == Strategy::kAuto
          ? data.rows <= (has_columns ? kRowsOfLargeTable : kWholeFitRowsMax) &&
                bytes <= kWholeFitBytesMax
          : options.strategy == Strategy::kEnsemble) {
    return 1;
  }
  // An epoch makes little more progress than the steps on one shard, so shards must stay long.
  constexpr std::size_t kShardRows = 300'000;
  constexpr std::size_t kShardBytesMax = std::size_t{64} << 20U;
  constexpr std::size_t kShardRowsMin = 50'000;
  const std::size_t for_slots =
      has_columns ? std::clamp<std::size_t>(std::bit_floor(data.rows / kShardRowsMin), 4, 16) : 4;
  const std::size_t wanted = std::clamp<std::size_t>(data.rows / kShardRows, for_slots, 32);
  return std::max(wanted, 1 + bytes / kShardBytesMax);
}

}  // namespace gradmill::pipeline
