#include "pipeline/plan/learners.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "ml/config/config_check.h"
#include "ml/config/hyperparameters.h"
#include "ml/learners/mlp/growth.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/learners/trees/tree_learner.h"
#include "pipeline/plan/candidates.h"
#include "pipeline/plan/tree_candidates.h"

namespace gradmill::pipeline {
namespace {

/// Returns one of the user's options that describes a network.
std::optional<std::string> network_option(const TrainingOptions& options) {
  for (const std::string& name : options.given) {
    if (name != "members") {
      return ml::api_name(name);
    }
  }
  for (const char* const name : {"optimizer", "precision"}) {
    if (options.values.contains(name)) {
      return name;
    }
  }
  return std::nullopt;
}

/// Completes "trees cannot", or returns an empty message if they can train this job.
Diagnostic obstacle_to_trees(const DataShape& data, const TrainingOptions& options) {
  const Remedy use_networks = {"learners", "mlp", "use {}"};
  if (!options.uses_default_recipe()) {
    return {.message = "train in explicit rounds", .remedy = use_networks};
  }
  if (!has_table_columns(data)) {
    return {.message = "train on images or free text", .remedy = use_networks};
  }
  return {};
}

bool has_default_learners(const DataShape& data, const TrainingOptions& options) {
  return options.learners.empty() && options.effort != Effort::kFast && !network_option(options) &&
         !options.given.contains("members") && obstacle_to_trees(data, options).message.empty();
}

bool uses_trees(const DataShape& data, const TrainingOptions& options) {
  return options.learners.contains("trees") ||
         (has_default_learners(data, options) && are_trees_affordable(data));
}

bool uses_networks(const TrainingOptions& options) {
  return options.learners.empty() || options.learners.contains("mlp");
}

bool can_vary_networks(const DataShape& data, const TrainingOptions& options) {
  const auto is_fixed = [&](const char* name) {
    return options.values.contains(ml::api_name(name));
  };
  return uses_networks(options) && options.rule.activation != ml::Activation::kMlPy &&
         (has_table_columns(data) || !std::ranges::all_of(kVariedOptions, is_fixed));
}

}  // namespace

void check_learners(const DataShape& data, const TrainingOptions& options) {
  if (const Diagnostic obstacle = obstacle_to_trees(data, options);
      options.learners.contains("trees") && !obstacle.message.empty()) {
    throw invalid_option("learners", "trees cannot " + obstacle.message, obstacle.remedy);
  }
  if (const std::optional<std::string> name = network_option(options);
      name && !uses_networks(options)) {
    throw invalid_option(*name,
                         "applies only to networks",
                         options.monotone.empty()
                             ? Remedy{"learners", "mlp,trees", "omit it, or use {}"}
                             : Remedy{.option = "monotone", .advice = "omit it or {}"});
  }
}

ml::LearnerPtr make_learner(const Candidate& candidate,
                            const DataShape& data,
                            const TrainingOptions& options,
                            std::uint32_t folds) {
  if (const auto* const trees = std::get_if<TreeRecipe>(&candidate.recipe)) {
    return std::make_shared<const ml::TreeLearner>(make_trees(*trees, data, options, folds));
  }
  ml::TrainingConfig rule =
      make_candidate(std::get<NetworkRecipe>(candidate.recipe), data, options);
  rule.members = folds;
  for (std::uint32_t step = 0; step < candidate.growth_steps; ++step) {
    rule = candidate.grows_gradually ? ml::widened_config(rule) : ml::grown_config(rule);
  }
  ml::check_config(rule);
  return std::make_shared<const ml::MlpLearner>(std::move(rule));
}

std::vector<Candidate> listed_candidates(const DataShape& data,
                                         const TrainingOptions& options,
                                         std::span<const NetworkRecipe> networks) {
  std::vector<Candidate> candidates;
  for (const NetworkRecipe& network :
       networks.first(uses_networks(options) ? networks.size() : 0)) {
    candidates.push_back({network});
  }
  if (uses_trees(data, options)) {
    for (const TreeRecipe& trees : default_trees(data, options)) {
      candidates.push_back({trees});
    }
  }
  return candidates;
}

std::vector<Candidate> repeated_candidates(const DataShape& data, const TrainingOptions& options) {
  std::vector<Candidate> candidates;
  for (const std::string& text : options.recipe.value().candidates) {
    Candidate candidate = Candidate::from_text(text);
    const bool is_trees = std::holds_alternative<TreeRecipe>(candidate.recipe);
    if ((options.learners.empty() || options.learners.contains(is_trees ? "trees" : "mlp")) &&
        (!is_trees || has_table_columns(data))) {
      candidates.push_back(std::move(candidate));
    }
  }
  if (candidates.empty()) {
    throw invalid_option("recipe_from",
                         "none of the model's candidates suits these options and columns; omit it");
  }
  return candidates;
}

std::vector<Candidate> further_candidates(const DataShape& data,
                                          const TrainingOptions& options,
                                          const NetworkRecipe& first,
                                          std::span<const Candidate> listed) {
  const std::uint32_t count = further_candidate_count(data, options);
  const bool adds_networks = can_vary_networks(data, options);
  const bool adds_trees = uses_trees(data, options) && training_shard_count(data, options) == 1;
  if (!adds_networks && !adds_trees && options.search.value_or(0) > 0) {
    throw invalid_option(options.budget.count() > 0 ? "budget" : "search",
                         "has no further candidates to try with these options; omit it");
  }
  std::vector<Candidate> candidates;
  for (std::uint32_t number = 0; candidates.size() < count && (adds_networks || adds_trees);
       ++number) {
    Candidate candidate = {further_candidate(data, number)};
    auto* const network = std::get_if<NetworkRecipe>(&candidate.recipe);
    if (network != nullptr && has_table_columns(data)) {
      network->reads_text = number % 2 == 1;
      network->reads_derived = number % 2 == 0;
    } else if (network != nullptr) {  // The portfolio does not suit a head, or text alone.
      *network = first;
      network->variation = number + 1;
    }
    if (network != nullptr
            ? adds_networks
            : adds_trees && !std::ranges::contains(listed, candidate.text(), &Candidate::text)) {
      candidates.push_back(std::move(candidate));
    }
  }
  return candidates;
}

Diagnostics limit_parameters(EnsembleRecipe& recipe) {
  const EnsembleRecipe all = recipe;
  ml::Portfolio& portfolio = recipe.portfolio;
  portfolio.candidates.clear();
  portfolio.further = 0;
  recipe.candidates.clear();
  std::uint64_t parameters = 0;
  for (std::size_t n = 0; n < all.candidates.size(); ++n) {
    const ml::LearnerPtr& learner = all.portfolio.candidates[n];
    const std::uint64_t own = learner->cost(1).parameters * all.portfolio.members();
    if (n == 0 || parameters + own <= ml::kParametersMax) {
      parameters += own;
      portfolio.further += n < all.portfolio.listed() ? 0U : 1U;
      portfolio.candidates.push_back(learner);
      recipe.candidates.push_back(all.candidates[n]);
    }
  }
  if (recipe.candidates.size() == all.candidates.size()) {
    return {};
  }
  return {{.code = "candidates_skipped",
           .message = fmt::format(
               "trying only {} of {} candidates, because a model can have at most {} parameters",
               recipe.candidates.size(),
               all.candidates.size(),
               ml::kParametersMax)}};
}

Diagnostics learner_notes(const DataShape& data, const TrainingOptions& options) {
  if (has_default_learners(data, options) && !options.recipe && !are_trees_affordable(data)) {
    return {
        {.code = "trees_skipped",
         .message =
             "boosted trees are not tried, because they are slow with so many columns or classes",
         .remedy = {"learners", "mlp,trees", "use {} to include them"}}};
  }
  if (!uses_networks(options) && count_fields(data.inputs, ml::InputEncoding::kBag) > 0) {
    return {{.code = "text_unused",
             .message = "trees do not read the columns with free text",
             .remedy = options.monotone.empty()
                           ? Remedy{"learners", "mlp,trees", "use {} to learn from them"}
                           : Remedy()}};
  }
  return {};
}

}  // namespace gradmill::pipeline
