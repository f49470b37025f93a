// Plans the default recipe.
#include <algorithm>
#include <set>

#include "base/stop.h"
#include "pipeline/plan/budget.h"
#include "pipeline/plan/candidates.h"
#include "pipeline/plan/head_recipe.h"
#include "pipeline/plan/held_out_folds.h"
#include "pipeline/plan/latency_limit.h"
#include "pipeline/plan/learners.h"
#include "pipeline/plan/planning.h"
#include "pipeline/plan/row_split.h"
#include "table/encode/derived_column.h"
#include "table/profile/column_roles.h"

namespace gradmill::pipeline {
namespace {

EnsembleRecipe choose_recipe(const Planning& planning, const DataShape& shape) {
  const TrainingOptions& options = planning.options;
  check_data_scopes(shape, options, planning.validation != nullptr);
  check_learners(shape, options);
  return ensemble_recipe(shape, planning.is_head() ? with_head_recipe(shape, options) : options);
}

/// The result does not depend on the number of further candidates, which a budget sets later.
bool would_use_crosses(const Planning& planning, DataShape shape) {
  const TrainingOptions& options = planning.options;
  if (has_table_columns(shape) && (options.search || options.budget.count() > 0)) {
    return true;
  }
  shape.category_inputs = shape.single_inputs = shape.cross_inputs = 1;
  return std::ranges::any_of(
      choose_recipe(planning, shape).portfolio.candidates,
      [](const ml::LearnerPtr& learner) { return learner->cross_inputs() > 0; });
}

/// Returns the features of a few rows. Embeddings do not exist yet, but are as dense as ones.
ml::Shard sample_features(const Planning& planning, const DataShape& shape) {
  const auto rows =
      std::span(planning.rows).first(std::min<std::size_t>(256, planning.rows.size()));
  const ml::Shard encoded = planning.signature.features(planning.sample(), rows);
  std::vector<float> values(rows.size() * shape.features, 1);
  for (std::size_t row = 0; row < rows.size(); ++row) {
    for (std::size_t k = 0; k < encoded.features; ++k) {
      values[row * shape.features + k] = encoded.value(row, k);
    }
  }
  return {.rows = encoded.rows, .features = shape.features, .values = std::move(values)};
}

/// Sets the number of further candidates in the options.
void size_search_to_budget(Planning& planning, const DataShape& shape) {
  TrainingOptions& options = planning.options;
  options.search = ml::kFurtherCandidatesMax;
  const EnsembleRecipe recipe = choose_recipe(planning, shape);
  const std::uint32_t candidates = candidates_within_budget(
      options.budget - (std::chrono::steady_clock::now() - planning.started),
      recipe.portfolio,
      recipe.networks,
      shape.rows,
      sample_features(planning, shape),
      {options.slots, recipe.shards});
  options.search = candidates;
  planning.note(
      {.code = "budget",
       .message = candidates == 0
                      ? "the budget leaves no time for further candidates"
                      : "the budget allows " + std::to_string(candidates) + " further candidates",
       .remedy = {"search", std::to_string(candidates), "use {} instead to reproduce this run"}});
}

/// Gives every row its fold and shard. May add a member; see choose_held_out_folds().
void list_folds(const Planning& planning,
                const RowGroups& groups,
                EnsembleRecipe& recipe,
                Training& training) {
  const model::Rows& rows = planning.rows;
  const std::uint32_t folds = recipe.portfolio.folds();
  std::vector<std::uint8_t> blocks =
      assign_blocks(planning.sample(), planning.schema, rows, groups, folds);
  if (recipe.shards > 1 || recipe.portfolio.members_max > 0 || !training.crosses.crosses.empty()) {
    for (std::size_t n = blocks.size(); n < rows.size(); ++n) {
      blocks.push_back(static_cast<std::uint8_t>(n % (std::size_t{2} * folds)));
    }
  }
  const std::vector<std::uint8_t> numbers =
      choose_held_out_folds(planning, blocks, recipe.portfolio);
  training.shards = assign_shards(rows.size(), recipe.shards);
  for (model::Rows& shard : training.shards) {
    if (!blocks.empty()) {
      std::vector<std::uint8_t>& of_shard = training.blocks.emplace_back();
      for (const std::uint32_t n : shard) {
        of_shard.push_back(renumber_fold(blocks[n], numbers));
      }
    }
    for (std::uint32_t& n : shard) {
      n = rows[n];
    }
  }
  training.placement = {static_cast<std::uint32_t>(training.shards.size()), 0, !blocks.empty()};
}

/// Like list_folds(), for a table of which only a sample is known.
RowPlacement hash_folds(const Planning& planning, EnsembleRecipe& recipe) {
  RowPlacement placement = {.training_shards = static_cast<std::uint32_t>(recipe.shards),
                            .has_blocks = true,
                            .hashed = hash_rule(planning, recipe.portfolio.folds())};
  std::vector<std::uint8_t> blocks;
  const auto position_of = [&](std::uint32_t row) { return planning.training.positions()[row]; };
  for (const Place place : placement.place_by_hash(planning.sample(), planning.rows, position_of)) {
    blocks.push_back(place.block);
  }
  placement.hashed->fold_numbers = choose_held_out_folds(planning, blocks, recipe.portfolio);
  return placement;
}

/// Returns the options that a recipe keeps. What was inferred or given by position gets a name.
OptionValues recipe_options(const Planning& planning) {
  const table::Schema& schema = planning.schema;
  OptionValues values = planning.options.values;
  std::erase_if(values, [](const auto& entry) { return !is_recipe_option(entry.first); });
  values["label"] = join_list(planning.signature.encoder.header().targets);
  values["seed"] = std::to_string(planning.options.rule.seed);
  values["task"] = schema.has_classes() ? "classification" : "regression";
  if (!schema.target_classes.empty()) {
    values.erase("task");
  }
  for (const auto& [option, column] : {std::pair("group", schema.group),
                                       std::pair("time", schema.time),
                                       std::pair("sample_weight", schema.weight)}) {
    if (values.contains(option) && column) {
      values[option] = schema.columns[*column].name;
    }
  }
  return values;
}

/// Returns the columns that are left out only because they are constant or empty in this table,
/// which must not exclude them from later ones. Each has its type in an earlier recipe, or
/// kConstant.
std::map<std::string, table::ColumnType> constant_features(const Planning& planning) {
  const table::Schema& schema = planning.schema;
  const table::SchemaOptions& options = planning.options.columns;
  std::set<std::size_t> excluded(schema.targets.begin(), schema.targets.end());
  excluded.insert({schema.weight.value_or(SIZE_MAX), schema.group.value_or(SIZE_MAX)});
  for (const std::string& name : options.ignored) {
    excluded.insert(table::find_column(planning.sample(), name, "ignore"));
  }
  std::map<std::string, table::ColumnType> features;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    const table::ColumnSummary& column = schema.columns[n];
    if (column.type != table::ColumnType::kConstant || excluded.contains(n)) {
      continue;
    }
    if (const auto expected = options.expected_features.find(column.name);
        expected != options.expected_features.end()) {
      features.insert(*expected);
    } else if (options.expected_features.empty()) {
      features[column.name] = column.type;
    }
  }
  return features;
}

std::vector<NamedDerived> named_derived_columns(const table::Encoder& encoder) {
  std::vector<NamedDerived> named;
  for (const table::DerivedColumn& column : encoder.derived()) {
    named.push_back({column.operation,
                     encoder.columns()[column.left].name,
                     encoder.columns()[column.right].name});
  }
  return named;
}

}  // namespace

Training plan_ensemble(Planning& planning) {
  const RowGroups groups = find_fold_groups(planning);
  DataShape shape = fit_encoder(planning, planning.training.extrapolate(planning.rows.size()));
  shape.folds_max = groups.fold_count(ml::kMembersMax);
  const model::Rows distinct_rows = planning.rows;
  EnsembleRecipe recipe = choose_recipe(planning, shape);
  if (planning.counts == CountFolds::kDivided) {
    const std::uint32_t folds = recipe.portfolio.folds();
    planning.rows = repeat_rows(planning.rows, std::size_t{2} * folds);
    shape = fit_encoder(planning, planning.rows.size());
    shape.folds_max = folds;
    recipe = choose_recipe(planning, shape);  // More observations call for a longer schedule.
  }
  plan_derived_columns(planning, distinct_rows, groups, shape);
  recipe = choose_recipe(planning, shape);
  CrossChoice crosses;
  if (would_use_crosses(planning, shape)) {
    crosses = plan_crosses(planning, distinct_rows, groups, shape);
    recipe = choose_recipe(planning, shape);
  }
  if (planning.options.budget.count() > 0) {
    size_search_to_budget(planning, shape);
    recipe = choose_recipe(planning, shape);
  }
  throw_if_stopped(planning.options.stop);
  Training training = {{}, shape};
  training.link = default_output(shape, planning.options).link;
  training.crosses = std::move(crosses.plan);
  training.crosses.folds = recipe.portfolio.folds();
  if (planning.training.has_all_labelled_rows()) {
    list_folds(planning, groups, recipe, training);
  } else {
    training.placement = hash_folds(planning, recipe);
  }
  Diagnostics& notes = planning.schema.notes;
  std::ranges::move(learner_notes(shape, planning.options), std::back_inserter(notes));
  std::ranges::move(limit_parameters(recipe), std::back_inserter(notes));
  check_latency_limit(recipe.portfolio);
  EnsemblePlan plan;
  plan.cross_names = std::move(crosses.names);
  const table::Encoder& encoder = planning.signature.encoder;
  for (const table::DerivedColumn& column : encoder.derived()) {
    plan.derived_names.push_back(table::derived_name(column, encoder.columns()));
  }
  if (!planning.is_head()) {
    const ModelRecipe stored = {.options = recipe_options(planning),
                                .crosses = std::move(crosses.found),
                                .derived = named_derived_columns(encoder),
                                .features = constant_features(planning)};
    plan.recipe = stored.text();
    std::ranges::transform(
        recipe.candidates, std::back_inserter(plan.candidate_recipes), &Candidate::text);
  }
  plan.portfolio = std::move(recipe.portfolio);
  training.specification.plan = std::move(plan);
  return training;
}

}  // namespace gradmill::pipeline
