#include "protocol/job_specification.h"

#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include <fmt/core.h>

#include "base/number_text.h"
#include "ml/hyperparameters.h"
#include "protocol/rule_names.h"

namespace gradmill {
namespace {

std::string text_of(double value) { return number_text(value); }
std::string text_of(std::uint32_t value) { return std::to_string(value); }

using Hyperparameters = std::vector<std::pair<std::string, std::string>>;

void add_optimizer(Hyperparameters& all, const ml::TrainingConfig& rule) {
  all.emplace_back("optimizer", name_of(rule.optimizer));
  for (const ml::Hyperparameter& parameter : ml::hyperparameters()) {
    const bool is_none = parameter.zero_disables && parameter.get(rule) == 0;
    if (parameter.applies_to(rule.optimizer) && !is_none) {
      all.emplace_back(
          parameter.name,
          std::visit([&](auto member) { return text_of(rule.*member); }, parameter.field));
    }
  }
  if (rule.optimizer != ml::Optimizer::kGd) {
    all.emplace_back("schedule", name_of(rule.schedule));
  }
}

/// Appends a line to the canonical text.
void add(std::string& text, std::string_view field, std::string_view value) {
  text.append(field).append(" ").append(value).append("\n");
}

template <class Number>
void add_list(std::string& text, const char* field, const std::vector<Number>& values) {
  text += field;
  for (const Number value : values) {
    text += ' ';
    if constexpr (std::is_floating_point_v<Number>) {
      text += number_text(value);
    } else {
      text += std::to_string(value);
    }
  }
  text += '\n';
}

void add_inputs_and_output(std::string& text, const ml::TrainingConfig& rule) {
  if (!rule.inputs.empty()) {
    add(text, "inputs", rule.inputs.text());
  }
  if (rule.output != ml::OutputTransform{}) {
    add(text, "link", ml::kLinkNames.at(static_cast<std::size_t>(rule.output.link)));
    add_list(text, "bounds", std::vector{rule.output.lowest, rule.output.highest});
  }
}

void add_portfolio(std::string& text, const ml::Portfolio& portfolio) {
  add(text,
      "portfolio",
      fmt::format("{} {} {}", portfolio.pilot_folds, portfolio.may_grow, portfolio.is_temporal));
  for (const ml::TrainingConfig& rule : portfolio.alternatives) {
    add_list(text, "alternative", rule.topology.units);
    Hyperparameters all;
    add_optimizer(all, rule);
    for (const auto& [name, value] : all) {
      add(text, name, value);
    }
    add_inputs_and_output(text, rule);
  }
}

/// Omits the batch size, which does not affect results.
Digest prediction_digest(const JobSpecification& specification) {
  const PredictionPlan& plan = *specification.prediction();
  std::string text = "gradmill prediction 1\n";
  add(text, "model", plan.model.file.digest.hex());
  add(text, "labelled", plan.labelled ? "yes" : "no");
  if (plan.row_details) {
    add(text, "row-details", plan.row_details->digest.hex());
  }
  if (plan.model.layout.embedding > 0) {
    add(text, "output", "embedding");
  }
  for (const BlobRef& shard : specification.shards) {
    add(text, "shard", shard.digest.hex());
  }
  return sha256(text);
}

}  // namespace

std::vector<BlobRef> JobSpecification::blobs() const {
  std::vector<BlobRef> all = shards;
  if (const auto* const training = std::get_if<TrainingPlan>(&plan)) {
    all.insert(all.end(), training->validation.begin(), training->validation.end());
    if (training->initial_weights) {
      all.push_back(*training->initial_weights);
    }
    if (training->table.backbone) {
      all.push_back(*training->table.backbone);
    }
  }
  if (network() != nullptr) {
    all.push_back(network()->fit);
  }
  if (const PredictionPlan* const predicts = prediction();
      predicts != nullptr && predicts->row_details) {
    all.push_back(*predicts->row_details);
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

std::vector<std::pair<std::string, std::string>> hyperparameters(const TrainingPlan& plan) {
  Hyperparameters all;
  add_optimizer(all, plan.rule);
  if (!plan.metric.empty()) {
    all.emplace_back("metric", plan.metric);
  }
  if (plan.is_ensemble()) {
    return all;
  }
  const ml::ServerRule& server = plan.server;
  all.emplace_back("server-optimizer", name_of(server.optimizer));
  for (const ml::ServerHyperparameter& parameter : ml::kServerHyperparameters) {
    if (parameter.default_for(server.optimizer)) {
      all.emplace_back(parameter.name, number_text(server.*parameter.field));
    }
  }
  all.emplace_back("rounds", std::to_string(plan.rounds));
  all.emplace_back("early-stop", std::to_string(plan.early_stop));
  // Default values are omitted, so that adding a field does not change existing digests.
  if (plan.keep_best) {
    all.emplace_back("best-of-every", std::to_string(plan.validate_every));
  }
  if (plan.quorum > 0) {
    all.emplace_back("quorum", std::to_string(plan.quorum));
    all.emplace_back("round-deadline-ms", std::to_string(plan.round_deadline.count()));
  }
  return all;
}

Digest job_digest(const JobSpecification& specification) {
  if (specification.prediction() != nullptr) {
    return prediction_digest(specification);
  }
  if (const NetworkPlan* const network = specification.network()) {
    return sha256(fmt::format("gradmill network 1\nfit {}\nshard {}\n",
                              network->fit.digest.hex(),
                              specification.shards.front().digest.hex()));
  }
  const TrainingPlan& plan = specification.training();
  const ml::TrainingConfig& rule = plan.rule;
  std::string text = "gradmill job 2\n";
  add_list(text, "units", rule.topology.units);
  if (rule.objective != ml::Objective::kCrossEntropy) {  // The default is omitted.
    add(text, "objective", name_of(rule.objective));
  }
  add(text, "activation", name_of(rule.activation));
  add(text, "precision", name_of(rule.precision));
  for (const auto& [name, value] : hyperparameters(plan)) {
    add(text, name, value);
  }
  add(text, "seed", std::to_string(rule.seed));
  add_inputs_and_output(text, rule);
  if (plan.records_fits) {
    add_portfolio(text, plan.portfolio);
  }
  if (!plan.table.split.empty()) {
    add(text, "split", fmt::format("{} {}", plan.table.split.size(), plan.table.split));
  }
  if (!rule.standardization.empty()) {
    add_list(text, "mean", rule.standardization.mean);
    add_list(text, "deviation", rule.standardization.deviation);
  }
  for (const BlobRef& shard : specification.shards) {
    add(text, "shard", shard.digest.hex());
  }
  for (const BlobRef& shard : plan.validation) {
    add(text, "validation", shard.digest.hex());
  }
  if (plan.initial_weights) {
    add(text, "initial-weights", plan.initial_weights->digest.hex());
  }
  if (!plan.table.encoder.empty()) {
    add(text, "encoder", plan.table.encoder);
  }
  if (plan.table.backbone) {
    add(text, "backbone", plan.table.backbone->digest.hex());
  }
  for (const std::string& column : plan.table.text_columns) {
    add(text, "text-column", fmt::format("{} {}", column.size(), column));
  }
  for (const std::string& label : plan.table.labels) {
    add(text, "label", fmt::format("{} {}", label.size(), label));
  }
  return sha256(text);
}

bool is_validated(const TrainingPlan& plan, std::uint32_t round) {
  if (plan.is_ensemble()) {
    return round > ml::trial_count(plan.rule, plan.portfolio);
  }
  return plan.early_stop > 0 || round == plan.rounds || round % plan.validate_every == 0;
}

}  // namespace gradmill
