#include "pipeline/plan/latency_limit.h"

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/error.h"
#include "ml/inference/latency.h"
#include "pipeline/plan/learners.h"

namespace gradmill::pipeline {
namespace {

/// Returns an upper bound on the latency of a model with one member.
double single_latency(const ml::Learner& learner) {
  return ml::base_latency(learner.problem()) + learner.cost(1).latency_max;
}

/// Makes a candidate faster by one step. Returns false if it is already as small as is useful.
bool shrink(Candidate& candidate) {
  if (auto* const trees = std::get_if<TreeRecipe>(&candidate.recipe)) {
    if (trees->rounds_factor < 0.05) {
      return false;
    }
    trees->rounds_factor *= 0.75;
    return true;
  }
  auto& network = std::get<NetworkRecipe>(candidate.recipe);
  const bool is_periodic = !network.has_bins && network.frequency_max > 0;
  if (candidate.growth_steps > 0) {
    --candidate.growth_steps;
  } else if (!network.hidden.empty() && network.hidden.front() > (is_periodic ? 32 : 16)) {
    for (std::uint32_t& units : network.hidden) {
      units = (units + 1) / 2;
    }
  } else if (is_periodic) {
    network.frequency_max = 0;
  } else {
    return false;
  }
  return true;
}

}  // namespace

std::vector<Candidate> faster_candidates(std::span<const Candidate> listed,
                                         const DataShape& data,
                                         const TrainingOptions& options,
                                         std::uint32_t folds) {
  std::vector<Candidate> faster;
  for (Candidate candidate : listed) {
    const auto latency = [&] {
      return single_latency(*make_learner(candidate, data, options, folds));
    };
    const double original = latency();
    while (latency() > options.max_latency && shrink(candidate)) {
    }
    if (latency() < original && listed.size() + faster.size() < ml::kListedCandidatesMax) {
      faster.push_back(std::move(candidate));
    }
  }
  return faster;
}

void check_latency_limit(const ml::Portfolio& portfolio) {
  double least = HUGE_VAL;
  for (const ml::LearnerPtr& learner : std::span(portfolio.candidates).first(portfolio.listed())) {
    least = std::min(least, single_latency(*learner));
  }
  if (portfolio.latency_max > 0 && least > portfolio.latency_max) {
    throw invalid_option(
        "max_latency",
        fmt::format("the fastest candidate needs {:.1f}us for a row", std::ceil(least * 1e7) / 10),
        {.option = "ignore", .advice = "raise the limit, or exclude columns with {}"});
  }
}

}  // namespace gradmill::pipeline
