#include "protocol/specification_check.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <fmt/core.h>

#include "base/error.h"
#include "base/number_range.h"
#include "base/plain_text.h"
#include "ml/config/config_check.h"
#include "ml/config/config_names.h"
#include "ml/config/hyperparameters.h"
#include "ml/metrics/metric.h"
#include "protocol/model_name.h"

namespace gradmill {
namespace {

void check_number_of(const std::vector<BlobRef>& shards, const std::string& kind) {
  require_input(!shards.empty() && shards.size() <= kShardsMax,
                fmt::format("a job must have 1 to {} {} shards", kShardsMax, kind));
}

void check_fields(const EnsemblePlan& plan) {
  const ml::Portfolio& portfolio = plan.portfolio;
  require_input(portfolio.growth_steps <= ml::kGrowthStepsMax, "there are too many growth steps");
  require_input(
      portfolio.further < portfolio.candidates.size() &&
          portfolio.listed() <= ml::kListedCandidatesMax && portfolio.pilot_folds > 0 &&
          portfolio.further <= ml::kFurtherCandidatesMax,
      fmt::format(
          "an ensemble requires a pilot fold, 1 to {} candidates and at most {} further ones",
          ml::kListedCandidatesMax,
          ml::kFurtherCandidatesMax));
  require_input(portfolio.folds() >= 1 && portfolio.folds() <= ml::kMembersMax,
                fmt::format("an ensemble requires 1 to {} folds", ml::kMembersMax));
  require_input(
      portfolio.folds() > 1 || (ml::fit_count_max(portfolio) == 1 && plan.validation.empty()),
      "a job with one fold must have one fit, and no validation shards");
  require_input(std::ranges::all_of(plan.cross_names, is_utf8) &&
                    std::ranges::all_of(plan.derived_names, is_utf8),
                "column names must be UTF-8");
  std::uint64_t parameters = 0;
  for (const ml::LearnerPtr& learner : portfolio.candidates) {
    ml::Problem problem = learner->problem();
    problem.target_min = portfolio.problem().target_min;
    require_input(problem == portfolio.problem() && learner->folds() == portfolio.folds(),
                  "all candidates must share their columns, folds and objective");
    parameters += learner->cost(1).parameters;
  }
  require_input(
      parameters * portfolio.members() <= ml::kParametersMax,
      fmt::format("the candidates have more than {} parameters in total", ml::kParametersMax));
}

void check_fields(const RoundsPlan& plan) {
  check_config(plan.rule);
  check_server_rule(plan.server);
  require_input(plan.rule.members == 0, "training in rounds cannot have members");
  require_input(plan.rounds >= 1 && plan.rounds <= kRoundsMax,
                "rounds must be 1 to " + std::to_string(kRoundsMax));
  require_input(plan.validate_every >= 1 && plan.validate_every <= kRoundsMax,
                "validate-every must be 1 to " + std::to_string(kRoundsMax));
  require_input(plan.early_stop <= kRoundsMax,
                "early-stop must be at most " + std::to_string(kRoundsMax));
  require_input(!plan.initial_weights || plan.initial_weights->bytes == ml::weight_bytes(plan.rule),
                "the size of the initial weights does not match the topology");
}

/// Its options and its manifest are checked when the job is admitted.
void check_fields(const SourcePlan& plan) {
  require_input(plan.manifest.bytes > 0, "the job has no manifest");
}

void check_fields(const PredictionPlan& plan) { check_prediction_plan(plan); }

void check_shards(const EnsemblePlan& plan, const std::vector<BlobRef>& shards) {
  check_number_of(shards, "training");
  for (const ml::LearnerPtr& learner : plan.portfolio.candidates) {
    require_input(shards.size() == 1 || learner->in_rounds() != nullptr,
                  "a learner that cannot train in rounds needs exactly one training shard");
  }
  if (!plan.validation.empty()) {
    check_number_of(plan.validation, "validation");
  }
}

void check_shards(const RoundsPlan& plan, const std::vector<BlobRef>& shards) {
  check_number_of(shards, "training");
  check_number_of(plan.validation, "validation");
}

void check_shards(const SourcePlan& /*plan*/, const std::vector<BlobRef>& /*shards*/) {}

void check_shards(const PredictionPlan& plan, const std::vector<BlobRef>& shards) {
  require_input((plan.source || !shards.empty()) && shards.size() <= kShardsMax,
                fmt::format("a prediction job must have 1 to {} shards", kShardsMax));
}

void check_table(const TrainingPlan& plan, const ml::Problem& problem) {
  const std::vector<std::string>& labels = plan.table.labels;
  require_input(labels.empty() || (labels.size() == problem.class_count() &&
                                   std::set(labels.begin(), labels.end()).size() == labels.size()),
                "each class must have a unique label");
  check_length_of(labels);
  require_input(std::all_of(labels.begin(), labels.end(), is_utf8) && is_utf8(plan.table.encoder),
                "labels and encoder must be UTF-8");
  const std::vector<std::string>& texts = plan.table.text_columns;
  require_input(texts.empty() || plan.table.backbone, "text columns require a backbone");
  require_input(std::all_of(texts.begin(), texts.end(), is_utf8), "column names must be UTF-8");
  require_input(std::ranges::all_of(plan.table.warnings, is_utf8) && is_utf8(plan.table.split),
                "warnings and split must be UTF-8");
  require_input(is_utf8(plan.table.profile), "the training profile must be UTF-8");
  require_input(plan.table.encoder.size() <= kEncoderBytesMax,
                "too many columns to store in a model; exclude some");
}

bool is_id_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '_' || c == '.';
}

}  // namespace

void check_server_rule(const ml::ServerRule& rule) {
  for (const ml::ServerHyperparameter& parameter : ml::kServerHyperparameters) {
    require_input(
        parameter.range.contains(rule.*parameter.field),
        ml::option_name(parameter.name).substr(2) + " must be " + parameter.range.description());
    require_input(parameter.default_for(rule.optimizer) || rule.*parameter.field == 0,
                  std::string(parameter.name) + " cannot be used with server-optimizer " +
                      std::string(name_of(rule.optimizer)));
  }
}

void check_prediction_plan(const PredictionPlan& plan) {
  check_model_name(plan.model.model);
  require_input(plan.model.version >= 1, "the version of the model must be at least 1");
  require_input(plan.model.file.bytes >= 1, "the model file is empty");
  check_served_model(plan.model);
  check_length_of(plan.model.labels);
  // One extra index is needed for unknown labels.
  require_input(
      !plan.labelled || plan.model.labels.size() < ml::kUnitsMax,
      fmt::format("labelled rows are not supported for a model with {} classes", ml::kUnitsMax));
  require_input(
      !plan.labelled || plan.model.layout.target_count == 0,
      "a prediction job can only evaluate classifiers; for regression, use gradmill predict "
      "--labelled");
  require_input(!plan.labelled || plan.model.layout.embedding == 0,
                "the model outputs embeddings, which cannot be compared with labels");
  require_input(plan.batch_rows >= 1 && plan.batch_rows <= kBatchRowsMax,
                "batch-size must be 1 to " + std::to_string(kBatchRowsMax));
}

std::uint32_t batch_rows_max(ElementType elements, const ServedModel& model) {
  const std::uint64_t row_bytes =
      std::uint64_t{model.features} * (elements == ElementType::kByte ? 1 : sizeof(float));
  return static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
      kBatchBytesMax / std::max<std::uint64_t>(row_bytes, model.layout.output_bytes()),
      1,
      kBatchRowsMax));
}

void check_plan(const JobSpecification& specification) {
  std::visit([](const auto& plan) { check_fields(plan); }, specification.plan);
  if (specification.is_training()) {
    check_table(specification.training(), specification.learner()->problem());
    if (!std::ranges::all_of(specification.training().class_weights,
                             [](double factor) { return factor >= 1e-30 && factor <= 1; })) {
      throw invalid_input("the class weights of a plan must be from 1e-30 to 1");
    }
    const TrainingPlan& plan = specification.training();
    const Metric& metric = metric_by_name(plan.metric, specification.objective());
    const ml::SelectionGoal goal = specification.ensemble() != nullptr
                                       ? specification.ensemble()->portfolio.goal
                                       : ml::SelectionGoal();
    static_cast<void>(metric_by_name(goal.metric, specification.objective()));
    if (const EnsemblePlan* const ensemble = specification.ensemble()) {
      require_input(ensemble->target_means.empty() ||
                        ensemble->target_means.size() == ensemble->portfolio.problem().outputs,
                    "a plan needs one mean for each class or target");
    }
    require_input(plan.positive_class < 2 && goal.positive_class < 2,
                  "the positive class must be 0 or 1");
    require_input(metric.tunes_decision || !plan.tunes_decision,
                  "the metric has no decision threshold");
  }
}

void check_specification(const JobSpecification& specification) {
  check_plan(specification);
  std::visit([&](const auto& plan) { check_shards(plan, specification.shards); },
             specification.plan);
}

void check_job_id(const std::string& id) {
  const bool fine = !id.empty() && id.size() <= 64 && id.front() != '-' && id.front() != '.' &&
                    std::all_of(id.begin(), id.end(), is_id_character);
  if (!fine) {
    throw invalid_input(
        "the job id " + quoted_name(id) +
        " must be 1 to 64 letters, digits, '-', '_' or '.', starting with a letter or digit");
  }
  require_input(id != "latest" && id != "all", "the job id '" + id + "' is reserved");
}

}  // namespace gradmill
