#include "pipeline/plan/learners.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/error.h"
#include "ml/hyperparameters.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/learners/trees/tree_learner.h"
#include "ml/numerics/random_draws.h"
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

constexpr std::array kVariedOptions = {"eta", "dropout", "weight-decay"};

/// Returns a random variation of a head, or of a network for text, that keeps the user's options.
ml::TrainingConfig varied_network(const ml::TrainingConfig& first,
                                  const TrainingOptions& options,
                                  std::uint32_t number) {
  ml::SplitMix64 random(ml::SplitMix64(number).next());
  ml::TrainingConfig rule = first;
  rule.learning_rate *= ml::draw_log_uniform(random, 0.4, 2.5);
  rule.dropout = ml::draw_one_of(random, {0.1, 0.3, 0.5});
  rule.weight_decay = ml::draw_one_of(random, {0.01, 0.1, 1.0});
  for (const char* const name : kVariedOptions) {
    if (const ml::Hyperparameter* const parameter = ml::find_hyperparameter(name);
        options.values.contains(ml::api_name(name))) {
      parameter->set(rule, parameter->get(first));
    }
  }
  return rule;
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
    throw invalid_option(
        *name, "applies only to networks", {"learners", "mlp,trees", "omit it, or use {}"});
  }
}

std::vector<ml::LearnerPtr> choose_learners(const DataShape& data,
                                            const TrainingOptions& options,
                                            std::uint32_t folds,
                                            std::span<const ml::TrainingConfig> networks) {
  std::vector<ml::LearnerPtr> learners;
  if (uses_networks(options)) {
    learners = ml::mlp_portfolio(networks).candidates;
  }
  if (uses_trees(data, options)) {
    for (ml::TreeConfig& config : tree_candidates(data, options, folds)) {
      learners.push_back(std::make_shared<const ml::TreeLearner>(std::move(config)));
    }
  }
  return learners;
}

std::vector<ml::LearnerPtr> further_learners(const DataShape& data,
                                             const TrainingOptions& options,
                                             const ml::TrainingConfig& first,
                                             std::span<const ml::LearnerPtr> listed) {
  const std::uint32_t count = further_candidate_count(data, options);
  const bool adds_networks = can_vary_networks(data, options);
  const bool adds_trees = uses_trees(data, options) && training_shard_count(data, options) == 1;
  if (!adds_networks && !adds_trees && options.search.value_or(0) > 0) {
    throw invalid_option(options.budget.count() > 0 ? "budget" : "search",
                         "has no further candidates to try with these options; omit it");
  }
  std::vector<ml::LearnerPtr> learners;
  for (std::uint32_t number = 0; learners.size() < count && (adds_networks || adds_trees);
       ++number) {
    const CandidateRecipe recipe = further_candidate(data, number);
    if (const auto* const trees = std::get_if<TreeRecipe>(&recipe);
        trees != nullptr && adds_trees) {
      const ml::LearnerPtr learner =
          std::make_shared<const ml::TreeLearner>(make_trees(*trees, data, options, first.members));
      if (!std::ranges::contains(listed, learner->settings(), &ml::Learner::settings)) {
        learners.push_back(learner);
      }
    } else if (trees == nullptr && adds_networks) {
      ml::TrainingConfig rule = has_table_columns(data)
                                    ? make_candidate(std::get<NetworkRecipe>(recipe),
                                                     number % 2 == 0 ? without_text(data) : data,
                                                     options)
                                    : varied_network(first, options, number);
      rule.members = first.members;
      learners.push_back(std::make_shared<const ml::MlpLearner>(std::move(rule)));
    }
  }
  return learners;
}

Diagnostics limit_parameters(ml::Portfolio& portfolio) {
  std::vector<ml::LearnerPtr> kept;
  std::uint32_t further = 0;
  std::uint64_t parameters = 0;
  for (std::size_t n = 0; n < portfolio.candidates.size(); ++n) {
    const std::uint64_t own = portfolio.candidates[n]->cost(1).parameters * portfolio.members();
    if (n == 0 || parameters + own <= ml::kParametersMax) {
      parameters += own;
      further += n < portfolio.listed() ? 0U : 1U;
      kept.push_back(portfolio.candidates[n]);
    }
  }
  const std::size_t count = std::exchange(portfolio.candidates, kept).size();
  portfolio.further = further;
  if (kept.size() == count) {
    return {};
  }
  return {{.code = "candidates_skipped",
           .message = fmt::format(
               "trying only {} of {} candidates, because a model can have at most {} parameters",
               kept.size(),
               count,
               ml::kParametersMax)}};
}

Diagnostics learner_notes(const DataShape& data, const TrainingOptions& options) {
  if (has_default_learners(data, options) && !are_trees_affordable(data)) {
    return {
        {.code = "trees_skipped",
         .message =
             "boosted trees are not tried, because they are slow with so many columns or classes",
         .remedy = {"learners", "mlp,trees", "use {} to include them"}}};
  }
  if (!uses_networks(options) && count_fields(data.inputs, ml::InputEncoding::kBag) > 0) {
    return {{.code = "text_unused",
             .message = "trees do not read the columns with free text",
             .remedy = {"learners", "mlp,trees", "use {} to learn from them"}}};
  }
  return {};
}

}  // namespace gradmill::pipeline
