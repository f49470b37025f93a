#include "protocol/job_specification.h"

#include <algorithm>
#include <set>

#include "base/number_text.h"
#include "base/overload.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"
#include "ml/learners/mlp/mlp_learner.h"
#include "ml/metrics/metric.h"

namespace gradmill {

ml::LearnerPtr JobSpecification::learner() const {
  return ensemble() != nullptr
             ? ensemble()->portfolio.candidates.front()
             : std::make_shared<const ml::MlpLearner>(std::get<RoundsPlan>(plan).rule);
}

ml::Objective JobSpecification::objective() const {
  return ensemble() != nullptr ? ensemble()->portfolio.problem().objective
                               : std::get<RoundsPlan>(plan).rule.objective;
}

std::vector<BlobRef> JobSpecification::blobs() const {
  std::vector<BlobRef> all = shards;
  const auto add = [&](std::initializer_list<std::optional<BlobRef>> refs) {
    for (const std::optional<BlobRef>& ref : refs) {
      if (ref) {
        all.push_back(*ref);
      }
    }
  };
  std::visit(Overload{[&](const TrainingPlan& job) {
                        all.insert(all.end(), job.validation.begin(), job.validation.end());
                        add({job.initial_weights, job.table.backbone, job.table.schema});
                      },
                      [&](const SourcePlan& job) { add({job.manifest, job.backbone}); },
                      [&](const PredictionPlan& job) { add({job.row_details, job.source}); }},
             plan);
  if (const EnsemblePlan* const job = ensemble()) {
    all.insert(all.end(), job->cell_sums.begin(), job->cell_sums.end());
  }
  std::set<BlobRef> seen;
  std::erase_if(all, [&](const BlobRef& blob) { return !seen.insert(blob).second; });
  return all;
}

std::vector<BlobRef> JobSpecification::stored_blobs() const {
  std::vector<BlobRef> all = blobs();
  if (const PredictionPlan* const predicts = prediction()) {
    all.push_back(predicts->model.file);
  }
  return all;
}

std::string metric_name(const JobSpecification& specification) {
  if (!specification.is_training()) {
    return "";
  }
  const std::string& chosen = specification.training().metric;
  const EnsemblePlan* const ensemble = specification.ensemble();
  if (chosen.empty() && ensemble != nullptr && ensemble->portfolio.folds() > 1 &&
      ml::has_classes(specification.objective())) {
    return "log_loss";
  }
  return std::string(metric_by_name(chosen, specification.objective()).name);
}

ml::HyperparameterValues hyperparameters(const JobSpecification& specification,
                                         std::span<const ml::LearnerPtr> learners) {
  ml::HyperparameterValues all =
      (learners.empty() ? specification.learner() : learners.front())->hyperparameters();
  for (const ml::LearnerPtr& learner : learners) {
    std::erase_if(all, [own = learner->hyperparameters()](const auto& entry) {
      return !std::ranges::contains(own, entry);
    });
  }
  if (const std::string metric = metric_name(specification);
      metric != metric_by_name("", specification.objective()).name) {
    all.emplace_back("metric", metric);
  }
  if (specification.training().has_sample_weights) {
    all.emplace_back("weighted", "true");
  }
  if (const EnsemblePlan* const ensemble = specification.ensemble()) {
    if (ensemble->portfolio.further > 0) {
      all.emplace_back("search", std::to_string(ensemble->portfolio.further));
    }
    return all;
  }
  const auto& plan = std::get<RoundsPlan>(specification.plan);
  all.emplace_back("server-optimizer", name_of(plan.server.optimizer));
  for (const ml::ServerHyperparameter& parameter : ml::kServerHyperparameters) {
    if (parameter.default_for(plan.server.optimizer)) {
      all.emplace_back(parameter.name, number_text(plan.server.*parameter.field));
    }
  }
  all.emplace_back("rounds", std::to_string(plan.rounds));
  all.emplace_back("early-stop", std::to_string(plan.early_stop));
  if (plan.keep_best) {
    all.emplace_back("best-of-every", std::to_string(plan.validate_every));
  }
  return all;
}

}  // namespace gradmill
