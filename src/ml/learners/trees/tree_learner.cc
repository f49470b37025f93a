#include "ml/learners/trees/tree_learner.h"

#include <algorithm>
#include <cmath>

#include "base/json_codec.h"
#include "ml/config/config_check.h"
#include "ml/config/config_fields.h"
#include "ml/inference/latency.h"
#include "ml/learners/trees/boosting.h"
#include "ml/learners/trees/tree_grower.h"
#include "ml/learners/trees/tree_inputs.h"
#include "ml/learners/trees/tree_member.h"
#include "ml/learners/trees/tree_messages.h"
#include "ml/learners/trees/tree_rounds.h"
#include "ml/training/samples.h"

namespace gradmill::ml {
namespace {

/// Calls visit(name, value, least, most) for each numeric hyperparameter.
void visit_tree_hyperparameters(auto& config, const auto& visit) {
  visit("depth", config.depth, 1, kTreeDepthMax);
  visit("rounds", config.rounds, 1, 1e6);
  visit("patience", config.patience, 1, 1e6);
  visit("learning_rate", config.learning_rate, 1e-6, 1);
  visit("row_fraction", config.row_fraction, 1e-3, 1);
  visit("column_fraction", config.column_fraction, 1e-3, 1);
  visit("min_child_weight", config.min_child_weight, 1e-3, 1e9);
  visit("l2", config.l2, 1e-3, 1e9);
  visit("bins", config.bins, 2, 4095);
  visit("rows_max", config.rows_max, 1, UINT32_MAX);
  visit("nodes_max", config.nodes_max, 1, kParametersMax);
}

void check_tree_config(const TreeConfig& config) {
  visit_tree_hyperparameters(config, [](const char* name, double value, double least, double most) {
    require_input(value >= least && value <= most,
                  std::string("the trees' ") + name + " is out of range");
  });
  const Problem& problem = config.problem;
  check_tree_layout(config.inputs, problem.row_width);
  require_input(config.folds >= 2 && config.folds <= kMembersMax && problem.outputs > 0 &&
                    problem.outputs <= kUnitsMax,
                "the number of folds or outputs is out of range");
  check_problem(problem, config.output);
}

/// Returns a configuration for which prepare_samples() gives the rows that trees need.
TrainingConfig compact_rows_config(const TreeConfig& config) {
  return {.standardization = config.problem.standardization, .inputs = config.inputs};
}

}  // namespace

void visit_fields(MaybeConst<TreeConfig> auto& config, const auto& field) {
  field("objective", config.problem.objective);
  field("row_width", config.problem.row_width);
  field("outputs", config.problem.outputs);
  field("is_multi_label", config.problem.is_multi_label);
  field("target_min", config.problem.target_min);
  field("mean", config.problem.standardization.mean);
  field("deviation", config.problem.standardization.deviation);
  field("folds", config.folds);
  field("seed", config.seed);
  field("inputs", config.inputs);
  field("coarse_inputs", config.coarse_inputs);
  field("increasing_inputs", config.increasing_inputs);
  field("decreasing_inputs", config.decreasing_inputs);
  field("link", config.output.link);
  field("lowest", config.output.lowest);
  field("highest", config.output.highest);
  visit_tree_hyperparameters(
      config, [&](const char* name, auto& value, double, double) { field(name, value); });
}

TreeLearner::TreeLearner(TreeConfig config)
    : Learner(config.problem, config.folds, config.seed), config_(std::move(config)) {
  check_tree_config(config_);
}

LearnerPtr TreeLearner::from_settings(const nlohmann::json& settings) {
  TreeConfig config;
  JsonMapping::read(settings, config);
  return std::make_shared<const TreeLearner>(std::move(config));
}

std::string_view TreeLearner::name() const { return TreeMember::kLearner; }

nlohmann::json TreeLearner::settings() const { return JsonMapping::write(config_); }

HyperparameterValues TreeLearner::hyperparameters() const {
  HyperparameterValues all;
  visit_tree_hyperparameters(config_, [&](std::string name, auto value, double, double) {
    std::ranges::replace(name, '_', '-');
    all.emplace_back(name, nlohmann::json(value).dump());
  });
  return all;
}

nlohmann::ordered_json TreeLearner::summary() const {
  return {{"depth", config_.depth},
          {"learning_rate", config_.learning_rate},
          {"column_fraction", config_.column_fraction},
          {"link", kLinkNames.at(static_cast<std::size_t>(config_.output.link))}};
}

FitCost TreeLearner::cost(std::uint64_t rows) const {
  constexpr std::uint64_t kOtherBytesMax = 256 + kCurvePointsMax * sizeof(EpochMetrics);
  const std::uint64_t trees = trees_per_round(problem());
  // A fit in rounds has two batches under way when it reaches the limit.
  const std::uint64_t last_trees = std::max<std::uint64_t>(trees * rounds_per_step(problem()),
                                                           2ULL * trees_per_batch(problem()));
  const std::uint64_t nodes = config_.nodes_max + (last_trees << (config_.depth + 1));
  const std::uint64_t parameters = 2 * nodes + trees + config_.inputs.statistics_size();
  // The time of a typical fit, which stops early, as the operations of a network in that time.
  constexpr double kWorkPerValue = 150;
  constexpr double kRowsPerBin = 20;
  const double rounds = std::min<double>(config_.rounds, 24 / config_.learning_rate);
  const double values =
      (std::min<double>(static_cast<double>(rows), config_.rows_max) + kRowsPerBin * config_.bins) *
      (config_.inputs.dense_inputs() + 20);
  return {kWorkPerValue * values * rounds * static_cast<double>(trees) * config_.depth / 6,
          parameters,
          parameters * sizeof(float) + kOtherBytesMax,
          forest_latency(config_.inputs,
                         static_cast<double>(trees * config_.rounds + last_trees) * config_.depth)};
}

LearnerData TreeLearner::prepare(const BorrowedShard& shard) const {
  const auto samples =
      std::make_shared<const Samples>(prepare_samples(shard, compact_rows_config(config_)));
  return {samples, samples->bytes(), shard.owner};
}

std::string TreeLearner::data_key() const { return samples_key(compact_rows_config(config_)); }

FitResult TreeLearner::fit(const LearnerData& data,
                           const FitRequest& request,
                           std::string_view checkpoint,
                           const FitControl& control) const {
  require_input(request.spec.fold <= folds() && request.start.empty(),
                "invalid ensemble task: its fold is out of range, or it has initial weights");
  const auto& samples = *static_cast<const Samples*>(data.rows.get());
  return boost_trees(
      config_, std::get<SampleRows<float>>(samples.layout), request, checkpoint, control);
}

std::shared_ptr<const FitInRounds> TreeLearner::in_rounds() const {
  return trees_in_rounds(config_);
}

LearnerPtr TreeLearner::with_moments(const Standardization& moments) const {
  TreeConfig config = config_;
  config.problem.standardization = moments;
  return std::make_shared<const TreeLearner>(std::move(config));
}

bool TreeLearner::accepts(std::string_view parameters) const try {
  TreeParameters::decode(parameters).check(problem(), config_.inputs);
  return true;
} catch (const Error&) {
  return false;
}

MemberPtr TreeLearner::member(std::string_view parameters, double inverse_temperature) const {
  TreeParameters fitted;
  if (!parameters.empty()) {
    fitted = TreeParameters::decode(parameters);
    fitted.check(problem(), config_.inputs);
  }
  const auto scale = [=](float& value) { value = static_cast<float>(value * inverse_temperature); };
  std::ranges::for_each(fitted.bias, scale);
  for (std::size_t n = 0; n < fitted.forest.nodes(); ++n) {
    if (fitted.forest.features[n] == Forest::kLeaf) {
      scale(fitted.forest.values[n]);
    }
  }
  return std::make_shared<const TreeMember>(
      TreeMember::Spec{config_.inputs, config_.output, config_.depth}, std::move(fitted));
}

void register_tree_learner() {
  register_learner(TreeMember::kLearner, &TreeLearner::from_settings, [] {
    return "xgboost-" + xgboost_version();
  });
  register_member_kind(TreeMember::kLearner, &TreeMember::loader);
}

}  // namespace gradmill::ml
