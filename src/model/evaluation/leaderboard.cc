#include "model/evaluation/leaderboard.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "ml/config/hyperparameters.h"
#include "ml/ensemble/completed_fits.h"
#include "model/evaluation/trained_model.h"

namespace gradmill::evaluation {
namespace {

LeaderboardEntry leaderboard_entry(const ml::Learner& learner, const ml::CandidateResult& result) {
  constexpr std::size_t kMainSettings = 2;
  LeaderboardEntry entry = {.candidate = result.candidate + 1,
                            .learner = std::string(learner.name()),
                            .weight = result.weight,
                            .folds = result.folds};
  const nlohmann::ordered_json summary = learner.summary();
  std::vector<std::string> shown;
  for (const auto& [name, value] : summary.items()) {
    entry.hyperparameters[name] = setting_text(value);
    if (name == "hidden" && value.empty()) {
      shown.emplace_back("linear");
    } else if ((shown.size() < kMainSettings && value != 0) ||
               (name == "link" && value != "identity")) {
      shown.push_back(name + '=' + setting_text(value, 2));
    }
  }
  entry.settings = fmt::to_string(fmt::join(shown, " "));
  for (const auto& [name, value] : learner.hyperparameters()) {
    entry.hyperparameters[ml::api_name(name)] = value;
  }
  return entry;
}

/// Returns whether `learner` reads the statistics of a combination of columns, which come last.
bool reads_crosses(const EnsemblePlan& plan, const ml::Learner& learner) {
  const ml::Problem& problem = learner.problem();
  const std::size_t labels = problem.class_count() == 2 ? 1 : problem.outputs;
  const auto singles = static_cast<std::size_t>(std::ranges::count(plan.cross_names, ""));
  return learner.cross_inputs() > singles * (labels + 1);
}

/// Scores the median of each target. It is the fairer constant if large errors are discounted.
Metrics median_baseline(const ml::HeldOut& sample, std::size_t targets) {
  const std::size_t rows = sample.rows.size();
  std::vector<double> medians(targets);
  std::vector<double> column(rows);
  for (std::size_t k = 0; k < targets && rows > 0; ++k) {
    for (std::size_t row = 0; row < rows; ++row) {
      column[row] = sample.truth[row * targets + k];
    }
    std::nth_element(column.begin(), column.begin() + std::ssize(column) / 2, column.end());
    medians[k] = column[rows / 2];
  }
  ml::Scores scores({}, rows);
  for (std::size_t row = 0; row < rows; ++row) {
    scores.add({&sample.truth[row * targets], targets}, medians, sample.weight(row));
  }
  return scores.metrics();
}

void rank_candidates(Leaderboard& board, const Metric& metric) {
  const auto rank = [&](const LeaderboardEntry& entry) {
    return std::tuple(-entry.weight,
                      -std::int64_t{entry.folds},
                      entry.score ? metric.cost(*entry.score) : HUGE_VAL,
                      entry.candidate);
  };
  std::ranges::sort(board.candidates, {}, rank);
}

}  // namespace

std::string setting_text(const nlohmann::ordered_json& setting, std::optional<int> digits) {
  std::vector<std::string> parts;
  for (const nlohmann::ordered_json& value : setting) {  // A scalar iterates as one element.
    if (value.is_number_float() && digits) {
      parts.push_back(fmt::format("{:.{}g}", value.get<double>(), *digits));
    } else {
      parts.push_back(value.is_string() ? value.get<std::string>() : value.dump());
    }
  }
  return fmt::to_string(fmt::join(parts, ","));
}

std::string validation_method(const JobSpecification& specification) {
  const EnsemblePlan* const plan = specification.ensemble();
  if (plan == nullptr || !plan->validation.empty() || plan->portfolio.folds() == 1) {
    return "";
  }
  if (plan->portfolio.is_temporal) {
    return "out-of-time";
  }
  return plan->portfolio.members() > 1 ? "cross-validated" : "";
}

Leaderboard make_leaderboard(const JobSpecification& specification,
                             std::span<const Blob> results,
                             std::vector<ml::CandidateResult> candidates,
                             const Measurement& measured,
                             const Metrics& metrics) {
  const ml::Objective objective = specification.objective();
  const std::string chosen = metric_name(specification);
  const Metric& metric = metric_by_name(chosen == "error" ? "accuracy" : chosen, objective);
  Leaderboard board = {std::string(metric.name),
                       validation_method(specification),
                       value_of(metric, metrics),
                       value_of(metric, baseline_metrics(specification, measured.scores))};
  if (!board.baseline && !ml::has_classes(objective)) {
    board.baseline = value_of(
        metric, median_baseline(measured.sample, specification.learner()->problem().outputs));
  }
  const EnsemblePlan* const plan = specification.ensemble();
  if (plan == nullptr) {
    board.candidates = {leaderboard_entry(*specification.learner(), {.folds = 1, .weight = 1})};
    board.candidates.front().score = board.score;
    return board;
  }
  std::ranges::sort(candidates, {}, [](const ml::CandidateResult& result) {
    return std::tuple(-result.weight, -std::int64_t{result.folds}, result.loss, result.candidate);
  });
  candidates.resize(std::min(candidates.size(), kLeaderboardEntriesMax));
  const std::vector<ml::FitRecord> fits = fit_records(results);
  const ml::CompletedFits history(plan->portfolio, fits);
  for (const ml::CandidateResult& result : candidates) {
    const ml::LearnerPtr learner = plan->portfolio.candidate(result.candidate);
    LeaderboardEntry& entry = board.candidates.emplace_back(leaderboard_entry(*learner, result));
    entry.settings += reads_crosses(*plan, *learner) ? " crosses" : "";
    if (result.weight == 1 && plan->validation.empty()) {
      entry.score = board.score;
    } else {  // Without members, it is measured out of fold.
      const TrainedMembers alone = {.selection = history.compare({result.candidate}, result.folds)};
      entry.score = value_of(metric, measure(specification, alone, {}, {}).scores.metrics());
    }
  }
  rank_candidates(board, metric);
  return board;
}

Leaderboard provisional_leaderboard(const EnsemblePlan& plan,
                                    std::span<const ml::CandidateResult> candidates) {
  const ml::Objective objective = plan.portfolio.problem().objective;
  const std::string& goal = plan.portfolio.goal.metric;
  const Metric& metric = metric_by_name(ml::has_classes(objective)     ? "log_loss"
                                        : goal.empty() || goal == "r2" ? "rmse"
                                                                       : goal,
                                        objective);
  Leaderboard board = {std::string(metric.name)};
  for (const ml::CandidateResult& result : candidates) {
    const ml::LearnerPtr learner = plan.portfolio.candidate(result.candidate);
    require_input(learner != nullptr, "an evaluation names an unknown candidate");
    LeaderboardEntry& entry = board.candidates.emplace_back(leaderboard_entry(*learner, result));
    entry.score = result.loss;
    entry.hyperparameters.clear();
  }
  rank_candidates(board, metric);
  board.candidates.resize(std::min(board.candidates.size(), kLeaderboardEntriesMax));
  return board;
}

Leaderboard stored_leaderboard(const formats::ModelFile& model) {
  return decode_leaderboard(model.metadata_value(kLeaderboardKey));
}

}  // namespace gradmill::evaluation
