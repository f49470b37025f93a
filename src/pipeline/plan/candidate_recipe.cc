#include "pipeline/plan/candidate_recipe.h"

#include <array>

#include "base/json_codec.h"
#include "ml/ensemble/portfolio.h"
#include "ml/topology.h"

namespace gradmill::pipeline {

// Model files hold these names.

constexpr auto enum_names(Statistics /*value*/) {
  return std::to_array<std::string_view>({"none", "categories", "single_columns", "crosses"});
}

constexpr auto enum_names(NetworkRecipe::Loss /*value*/) {
  return std::to_array<std::string_view>({"usual", "squared_error", "other_deviance"});
}

void visit_fields(MaybeConst<NetworkRecipe> auto& recipe, const auto& field) {
  field("hidden", recipe.hidden);
  field("steps", recipe.steps);
  field("epochs", recipe.epochs);
  field("rate_factor", recipe.rate_factor);
  field("dropout", recipe.dropout);
  field("weight_decay", recipe.weight_decay);
  field("input_l1", recipe.input_l1);
  field("input_scale_rate", recipe.input_scale_rate);
  field("relevance_power", recipe.relevance_power);
  field("label_smoothing", recipe.label_smoothing);
  field("output_init_scale", recipe.output_init_scale);
  field("has_bins", recipe.has_bins);
  field("frequency_max", recipe.frequency_max);
  field("periodic_width", recipe.periodic_width);
  field("statistics", recipe.statistics);
  field("embeds_categories", recipe.embeds_categories);
  field("embeds_codes", recipe.embeds_codes);
  field("loss", recipe.loss);
  field("reads_text", recipe.reads_text);
  field("reads_derived", recipe.reads_derived);
  field("embedding_damping", recipe.embedding_damping);
  field("variation", recipe.variation);
}

void visit_fields(MaybeConst<TreeRecipe> auto& recipe, const auto& field) {
  field("depth", recipe.depth);
  field("rounds_factor", recipe.rounds_factor);
  field("column_fraction", recipe.column_fraction);
  field("row_fraction", recipe.row_fraction);
  field("min_child_weight", recipe.min_child_weight);
  field("l2", recipe.l2);
  field("bins", recipe.bins);
  field("statistics", recipe.statistics);
  field("is_one_hot", recipe.is_one_hot);
  field("nodes_max", recipe.nodes_max);
}

std::string Candidate::text() const {
  nlohmann::json object =
      std::visit([](const auto& own) { return JsonMapping::write(own); }, recipe);
  object["learner"] = std::holds_alternative<TreeRecipe>(recipe) ? "trees" : "mlp";
  object["growth_steps"] = growth_steps;
  object["grows_gradually"] = grows_gradually;
  return object.dump();
}

Candidate Candidate::from_text(std::string_view text) try {
  const nlohmann::json object = parse_json(text);
  Candidate candidate;
  JsonMapping::read(object.at("growth_steps"), candidate.growth_steps);
  JsonMapping::read(object.at("grows_gradually"), candidate.grows_gradually);
  // The learners check the other values. These are converted or indexed before that.
  bool is_valid = candidate.growth_steps <= ml::kGrowthStepsMax;
  if (object.at("learner") == "trees") {
    TreeRecipe& trees = candidate.recipe.emplace<TreeRecipe>();
    JsonMapping::read(object, trees);
    is_valid = is_valid && trees.rounds_factor >= 0.01 && trees.rounds_factor <= 100;
  } else {
    NetworkRecipe& network = candidate.recipe.emplace<NetworkRecipe>(NetworkRecipe{.hidden = {}});
    JsonMapping::read(object, network);
    is_valid = is_valid && network.hidden.size() < ml::kLayersMax &&
               std::ranges::all_of(
                   network.hidden, [](auto units) { return units <= ml::kUnitsMax; }) &&
               network.steps > 0 && network.epochs >= 0 && network.epochs <= 1000 &&
               network.periodic_width <= 64;
  }
  require_input(is_valid, "a candidate of the model's recipe is out of range");
  return candidate;
} catch (const nlohmann::json::exception&) {
  throw invalid_input("a candidate of the model's recipe is malformed");
}

}  // namespace gradmill::pipeline
