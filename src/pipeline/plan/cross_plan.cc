// Chooses the columns and the crosses of columns that get target statistics.
#include <algorithm>
#include <numeric>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/plain_text.h"
#include "ml/crosses/cross_search.h"
#include "pipeline/plan/candidates.h"
#include "pipeline/plan/cross_keys.h"
#include "pipeline/plan/planning.h"
#include "pipeline/plan/sample_weights.h"
#include "pipeline/plan/search_sample.h"

namespace gradmill::pipeline {
namespace {

/// With fewer rows, no cross is significant often enough to be worth the search.
constexpr std::size_t kRowsToCrossMin = 2000;
constexpr std::size_t kCrossesMax = 8;
/// Bounds the tables of a model's crosses. Those of single columns are bounded by the encoder.
constexpr std::uint64_t kCrossBytesMax = std::uint64_t{32} << 20U;

/// Returns the weights of `rows` as the shards will have them, and sets the plan's unit.
std::vector<double> plan_weights(const Planning& planning,
                                 const model::Rows& rows,
                                 ml::CrossPlan& plan) {
  std::vector<double> weights(rows.size(), 1);
  if (!planning.schema.weight) {
    return weights;
  }
  const table::Cells& cells = planning.sample().columns[*planning.schema.weight].cells;
  double largest = 0;
  for (const table::Cell cell : cells) {
    largest = std::max(largest, cell.is_number() ? cell.number() : 0);
  }
  std::ranges::transform(rows, weights.begin(), [&](std::uint32_t row) {
    return stored_weight(cells[row].number() / largest);
  });
  // The rows then count as many as Kish's effective sample size.
  plan.weight_unit = std::inner_product(weights.begin(), weights.end(), weights.begin(), 0.0) /
                     std::accumulate(weights.begin(), weights.end(), 0.0);
  return weights;
}

ml::SearchOptions search_options(const Planning& planning, const DataShape& shape) {
  // In a small table, each further input costs accuracy, and learners find smooth effects
  // themselves. The fast preset cannot compare a network without crosses, so it needs more
  // evidence.
  return {.crosses_max = shape.rows < kRowsToCrossMin || planning.options.recipe ? 0 : kCrossesMax,
          .gain_min = is_large(shape)                            ? 1e-3
                      : planning.options.effort == Effort::kFast ? 2e-2
                                                                 : 3e-3,
          .starts_nominal = !is_large(shape),
          .stop = planning.options.stop};
}

/// Omits each cross with a key that the table lacks, because a column or its bins have changed.
std::vector<ml::FoundCross> find_named_crosses(std::span<const NamedCross> named,
                                               const SampleKeys& keys) {
  std::vector<ml::FoundCross> crosses;
  for (const NamedCross& cross : named.first(std::min(named.size(), kCrossesMax))) {
    ml::FoundCross found = {{}, cross.prior_rows};
    for (const std::string& name : cross.keys) {
      const auto key = std::ranges::find(keys.described, name, &DescribedKey::name);
      found.keys.push_back(static_cast<std::size_t>(key - keys.described.begin()));
    }
    if (found.keys.size() > 1 && found.prior_rows >= 0 &&
        !std::ranges::contains(found.keys, keys.described.size())) {
      crosses.push_back(std::move(found));
    }
  }
  return crosses;
}

/// A cross with a date, such as the weather of one day in one town, says nothing about later rows.
void warn_of_crossed_dates(Planning& planning,
                           const SampleKeys& keys,
                           std::span<const ml::FoundCross> crosses) {
  const auto is_suggestion = [](const Diagnostic& warning) {
    return warning.code == "time_split_suggested";
  };
  if (planning.schema.time || planning.schema.group || planning.validation != nullptr ||
      std::ranges::any_of(planning.schema.warnings, is_suggestion)) {
    return;
  }
  for (const ml::FoundCross& cross : crosses) {
    for (const std::size_t key : cross.keys) {
      if (const std::string& column = keys.described[key].date_column; !column.empty()) {
        planning.warn(time_split_suggestion(column));
        return;
      }
    }
  }
}

/// Adds the single keys and then the crosses to `choice`, and counts their inputs in `shape`.
void add_crosses(const ml::SearchResult& found,
                 const SampleKeys& keys,
                 CrossChoice& choice,
                 DataShape& shape) {
  ml::CrossPlan& plan = choice.plan;
  const auto add = [&](std::span<const std::size_t> indices, double prior_rows) {
    ml::Cross& cross = plan.crosses.emplace_back(ml::Cross{{}, std::clamp(prior_rows, 1.0, 20.0)});
    std::vector<std::string_view> names;
    for (const std::size_t index : indices) {
      cross.keys.push_back(keys.described[index].key);
      names.push_back(keys.described[index].name);
    }
    choice.names.push_back(names.size() > 1 ? fmt::format("{}", fmt::join(names, " × ")) : "");
  };
  const std::size_t width = plan.inputs_per_cross();
  const auto inputs = [&] { return static_cast<std::uint32_t>(plan.crosses.size() * width); };
  const auto add_singles = [&](KeyRole role) {
    constexpr std::size_t kInputsMax = 8192;
    for (std::size_t n = 0; n < keys.described.size() && inputs() < kInputsMax; ++n) {
      if (keys.described[n].role == role &&
          (role == KeyRole::kCategory || found.is_informative[n])) {
        add({&n, 1}, found.prior_rows[n]);
      }
    }
  };
  add_singles(KeyRole::kCategory);
  shape.category_inputs = inputs();
  add_singles(KeyRole::kCode);
  shape.single_inputs = inputs();
  for (const ml::FoundCross& cross : found.crosses) {
    add(cross.keys, cross.prior_rows);
    NamedCross& named = choice.found.emplace_back(NamedCross{{}, cross.prior_rows});
    for (const std::size_t key : cross.keys) {
      named.keys.push_back(keys.described[key].name);
    }
  }
  shape.cross_inputs = inputs();
}

}  // namespace

CrossChoice plan_crosses(Planning& planning,
                         const model::Rows& rows,
                         const RowGroups& groups,
                         DataShape& shape) {
  CrossChoice choice;
  const table::Schema& schema = planning.schema;
  const std::optional<ModelRecipe>& recipe = planning.options.recipe;
  const ml::SearchOptions options = search_options(planning, shape);
  const bool has_crosses = recipe ? !recipe->crosses.empty() : options.crosses_max > 0;
  const bool has_ids = count_fields(shape.inputs, ml::InputEncoding::kEmbedding) +
                           count_fields(shape.inputs, ml::InputEncoding::kCode) >
                       0;
  if (shape.inputs.empty() || shape.outputs > ml::kCrossLabelsMax || (!has_crosses && !has_ids)) {
    return choice;
  }
  std::vector<std::size_t> monotone = shape.increasing_values;
  monotone.append_range(shape.decreasing_values);
  const SampleKeys keys = sample_keys(planning.signature.encoder,
                                      planning.sample(),
                                      rows,
                                      schema.time ? schema.columns[*schema.time].name : "",
                                      has_crosses || shape.rows >= kRowsToCrossMin,
                                      monotone);
  if (keys.searched.empty() || (schema.time && !keys.periods)) {
    return choice;
  }
  ml::CrossPlan& plan = choice.plan;
  plan.row_width = shape.features;
  plan.periods = keys.periods;
  const std::vector<float> labels =
      search_labels(planning.signature.ground_truth(planning.sample(), rows),
                    shape,
                    plan_weights(planning, rows, plan),
                    plan.labels);
  // The sample says too little about cells that are rare in it to extrapolate much further.
  const double growth =
      std::clamp(static_cast<double>(shape.rows) / static_cast<double>(rows.size()), 1.0, 3.0);
  ml::SearchResult found = ml::search_crosses(
      keys.searched, {labels, search_halves(groups, keys, rows.size()), growth}, options);
  if (recipe) {
    found.crosses = find_named_crosses(recipe->crosses, keys);
  }

  add_crosses(found, keys, choice, shape);
  if (const std::size_t count = found.crosses.size(); count > 0) {
    planning.note({.code = "crosses",
                   .message = fmt::format("trying {} of columns{} {}",
                                          count == 1 ? "a cross" : fmt::format("{} crosses", count),
                                          count == 1 ? ":" : ", such as",
                                          plain_line(choice.names[choice.names.size() - count]))});
  }
  warn_of_crossed_dates(planning, keys, found.crosses);
  plan.cells_max = kCrossBytesMax /
                   (sizeof(std::int64_t) + plan.inputs_per_cross() * sizeof(float)) /
                   std::max<std::size_t>(4, found.crosses.size());
  return choice;
}

}  // namespace gradmill::pipeline
