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
#include "ml/hyperparameters.h"
#include "ml/metrics/metric.h"
#include "protocol/model_name.h"
#include "protocol/rule_names.h"

namespace gradmill {
namespace {

void require(bool kept, const std::string& message) {
  if (!kept) {
    throw invalid_input(message);
  }
}

void check_topology(const ml::TrainingConfig& rule) {
  require(ml::parameter_count(rule.topology) > 0,
          fmt::format(
              "the topology is outside the limits: {} layers, {} units per layer, {} parameters",
              ml::kLayersMax,
              ml::kUnitsMax,
              ml::kParametersMax));
  require(ml::columns_of(rule.objective, rule.topology, ml::row_width(rule)) <= ml::kUnitsMax,
          fmt::format("there can be at most {} features and targets in total", ml::kUnitsMax));
  require(rule.activation != ml::Activation::kMlPy || rule.topology.layers() == 2,
          "activation ml-py requires exactly one hidden layer");
}

void check_numbers(const ml::TrainingConfig& rule) {
  const ml::TrainingConfig untouched;
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    const double value = parameter.get(rule);
    const bool is_used = parameter.applies_to(rule.optimizer);
    if (value == 0 && (parameter.zero_disables || !is_used)) {
      continue;
    }
    parameter.check(value);
    // A hyperparameter with a non-zero default is present even in rules that do not use it.
    require(is_used || parameter.get(untouched) != 0,
            std::string(parameter.name) + " cannot be used with optimizer " +
                std::string(name_of(rule.optimizer)));
    require(value == 0 || parameter.applies_to(rule.objective),
            std::string(parameter.name) + " cannot be used with objective " +
                std::string(name_of(rule.objective)));
  }
  require((rule.epochs == 0) != (rule.steps_per_round == 0),
          "exactly one of epochs and steps-per-round must be set");
}

void check_inputs_and_output(const ml::TrainingConfig& rule) {
  require(rule.inputs.empty() || rule.inputs.dense_inputs() == rule.topology.features(),
          "the input layout does not match the topology");
  require(rule.inputs.empty() || rule.optimizer != ml::Optimizer::kGd,
          "an input layout cannot be used with optimizer gd");
  require(rule.inputs.statistics_size() == 0 || rule.members > 0,
          "target statistics require an ensemble");
  const ml::OutputTransform& output = rule.output;
  require(std::isfinite(output.lowest) && std::isfinite(output.highest) &&
              output.lowest <= output.highest,
          "the bounds of the predictions must be finite and in ascending order");
  require(!ml::has_classes(rule.objective) || output.link == ml::Link::kIdentity,
          "a link function requires numeric targets");
}

void check_search(const ml::TrainingConfig& rule) {
  require(rule.members > 0, "a search requires ensemble members");
  require(rule.activation != ml::Activation::kMlPy, "a search cannot use activation ml-py");
}

void check_standardization(const ml::TrainingConfig& rule) {
  const auto& [mean, deviation] = rule.standardization;
  const auto fits = [&](const std::vector<double>& list) {
    return list.size() ==
           (rule.standardization.empty()
                ? 0
                : ml::columns_of(rule.objective, rule.topology, ml::row_width(rule)));
  };
  require(fits(mean) && fits(deviation),
          "standardization requires one mean and one standard deviation per column");
  require(std::all_of(mean.begin(), mean.end(), [](double value) { return std::isfinite(value); }),
          "standardization requires finite means");
  require(std::all_of(deviation.begin(),
                      deviation.end(),
                      [](double value) { return kAboveZero.contains(value); }),
          "standardization requires positive standard deviations");
}

void check_number_of(const std::vector<BlobRef>& shards, const std::string& kind) {
  require(!shards.empty() && shards.size() <= kShardsMax,
          fmt::format("a job must have 1 to {} {} shards", kShardsMax, kind));
}

/// Validates the quorum and the round deadline.
void check_quorum(const TrainingPlan& plan, std::size_t shards) {
  const bool deadline = plan.round_deadline.count() != 0;
  require(plan.quorum == 0 || deadline, "quorum requires round-deadline");
  require(plan.quorum > 0 || !deadline, "round-deadline requires quorum");
  require(!deadline || (plan.round_deadline >= kRoundDeadlineMin &&
                        plan.round_deadline <= kRoundDeadlineMax),
          "round-deadline must be 1 ms to 7 days");
  require(plan.quorum <= shards,
          "quorum must be at most the number of training shards, " + std::to_string(shards));
}

void check_portfolio(const TrainingPlan& plan) {
  const ml::Portfolio& portfolio = plan.portfolio;
  require(plan.is_ensemble(), "only an ensemble can have candidates");
  require(portfolio.alternatives.size() <= ml::kAlternativesMax && portfolio.pilot_folds > 0,
          fmt::format("an ensemble requires a pilot fold and at most {} alternatives",
                      ml::kAlternativesMax));
  const auto shared = [](const ml::TrainingConfig& rule) {
    return std::tuple(ml::row_width(rule),
                      rule.inputs.empty(),
                      rule.topology.outputs(),
                      rule.members,
                      rule.objective,
                      rule.activation,
                      rule.precision,
                      rule.standardization);
  };
  std::uint64_t parameters = ml::member_spec(plan.rule).parameter_size();
  for (const ml::TrainingConfig& rule : portfolio.alternatives) {
    check_rule(rule);
    require(shared(rule) == shared(plan.rule),
            "all candidates must share their columns, folds, objective, activation and precision");
    parameters += ml::member_spec(rule).parameter_size();
  }
  require(parameters * plan.rule.members <= ml::kParametersMax,
          fmt::format("the candidates have more than {} parameters in total", ml::kParametersMax));
  require(!plan.initial_weights ||
              (plan.rule.search == 0 && portfolio.listed() == 1 && !portfolio.may_grow),
          "a search cannot start from an existing model");
  require(plan.rounds == ml::fit_count_max(plan.rule, portfolio),
          "an ensemble requires one round per fit");
}

void check_ensemble(const TrainingPlan& plan, const std::vector<BlobRef>& shards) {
  require(shards == std::vector(plan.rounds, shards.front()),
          "an ensemble requires the same shard for every fit");
  require(plan.quorum == 0 && !plan.takes_best_round() && plan.validate_every == 1 &&
              plan.server.optimizer == ml::ServerOptimizer::kAverage,
          "an ensemble cannot use a quorum, best-round selection or a server optimizer");
}

void check_table(const TrainingPlan& plan) {
  const std::vector<std::string>& labels = plan.table.labels;
  require(labels.empty() || (ml::has_classes(plan.rule.objective) &&
                             labels.size() == plan.rule.topology.classes() &&
                             std::set(labels.begin(), labels.end()).size() == labels.size()),
          "each class must have a unique label");
  check_length_of(labels);
  require(std::all_of(labels.begin(), labels.end(), is_utf8) && is_utf8(plan.table.encoder),
          "labels and encoder must be UTF-8");
  const std::vector<std::string>& texts = plan.table.text_columns;
  require(texts.empty() || plan.table.backbone, "text columns require a backbone");
  require(std::all_of(texts.begin(), texts.end(), is_utf8), "column names must be UTF-8");
  require(std::ranges::all_of(plan.table.warnings, is_utf8) && is_utf8(plan.table.split),
          "warnings and split must be UTF-8");
  require(plan.table.encoder.size() <= kEncoderBytesMax,
          "too many columns to store in a model; exclude some");
}

bool is_id_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '_' || c == '.';
}

}  // namespace

void check_rule(const ml::TrainingConfig& rule) {
  check_topology(rule);
  check_numbers(rule);
  check_inputs_and_output(rule);
  if (rule.search > 0) {
    check_search(rule);
  }
  require(rule.members == 0 || rule.epochs > 0,
          "ensemble members require epochs, not steps-per-round");
  require(ml::network_count(rule) * ml::member_spec(rule).parameter_size() <= ml::kParametersMax,
          fmt::format("the members have more than {} parameters in total", ml::kParametersMax));
  require(rule.optimizer != ml::Optimizer::kGd || rule.schedule == ml::Schedule::kConstant,
          "schedule " + std::string(name_of(rule.schedule)) + " cannot be used with optimizer gd");
  check_standardization(rule);
}

void check_server_rule(const ml::ServerRule& rule) {
  for (const ml::ServerHyperparameter& parameter : ml::kServerHyperparameters) {
    require(
        parameter.range.contains(rule.*parameter.field),
        ml::option_name(parameter.name).substr(2) + " must be " + parameter.range.description());
    require(parameter.default_for(rule.optimizer) || rule.*parameter.field == 0,
            std::string(parameter.name) + " cannot be used with server-optimizer " +
                std::string(name_of(rule.optimizer)));
  }
}

void check_prediction_plan(const PredictionPlan& plan) {
  check_model_name(plan.model.model);
  require(plan.model.version >= 1, "the version of the model must be at least 1");
  require(plan.model.file.bytes >= 1, "the model file is empty");
  check_served_model(plan.model);
  check_length_of(plan.model.labels);
  // One extra index is needed for unknown labels.
  require(
      !plan.labelled || plan.model.labels.size() < ml::kUnitsMax,
      fmt::format("labelled rows are not supported for a model with {} classes", ml::kUnitsMax));
  require(!plan.labelled || plan.model.layout.target_count == 0,
          "a prediction job can only evaluate classifiers; for regression, use gradmill predict "
          "--labelled");
  require(!plan.labelled || plan.model.layout.embedding == 0,
          "the model outputs embeddings, which cannot be compared with labels");
  require(plan.batch_rows >= 1 && plan.batch_rows <= kBatchRowsMax,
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

void check_specification(const JobSpecification& specification) {
  if (const PredictionPlan* const plan = specification.prediction()) {
    check_prediction_plan(*plan);
    require(!specification.shards.empty() && specification.shards.size() <= kShardsMax,
            fmt::format("a prediction job must have 1 to {} shards", kShardsMax));
    return;
  }
  if (specification.network() != nullptr) {
    require(specification.shards.size() == 1, "a network job must have exactly one shard");
    return;
  }
  const TrainingPlan& plan = specification.training();
  check_rule(plan.rule);
  check_server_rule(plan.server);
  require(plan.rounds >= 1 && plan.rounds <= kRoundsMax,
          "rounds must be 1 to " + std::to_string(kRoundsMax));
  require(plan.validate_every >= 1 && plan.validate_every <= kRoundsMax,
          "validate-every must be 1 to " + std::to_string(kRoundsMax));
  require(plan.early_stop <= kRoundsMax,
          "early-stop must be at most " + std::to_string(kRoundsMax));
  check_number_of(specification.shards, "training");
  if (!plan.is_ensemble() || !plan.validation.empty()) {
    check_number_of(plan.validation, "validation");
  }
  if (plan.is_ensemble()) {
    check_ensemble(plan, specification.shards);
  }
  if (plan.records_fits) {
    check_portfolio(plan);
  }
  check_table(plan);
  static_cast<void>(metric_by_name(plan.metric, plan.rule.objective));
  check_quorum(plan, specification.shards.size());
  require(!plan.initial_weights || plan.initial_weights->bytes == ml::weight_bytes(plan.rule),
          "the size of the initial weights does not match the topology");
}

void check_job_id(const std::string& id) {
  const bool fine = !id.empty() && id.size() <= 64 && id.front() != '-' && id.front() != '.' &&
                    std::all_of(id.begin(), id.end(), is_id_character);
  if (!fine) {
    throw invalid_input(
        "the job id " + quoted_name(id) +
        " must be 1 to 64 letters, digits, '-', '_' or '.', starting with a letter or digit");
  }
  require(id != "latest" && id != "all", "the job id '" + id + "' is reserved");
}

}  // namespace gradmill
