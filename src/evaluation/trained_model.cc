#include "evaluation/trained_model.h"

#include <cmath>
#include <cstddef>
#include <sstream>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/number_text.h"
#include "formats/strict_json.h"
#include "ml/ensemble.h"
#include "protocol/model_metadata.h"
#include "protocol/rule_names.h"

namespace gradmill::evaluation {
namespace {

std::string hyperparameters_text(const TrainingPlan& plan) {
  std::string text;
  for (const auto& [name, value] : hyperparameters(plan)) {
    text.append(text.empty() ? "" : ", ").append(name).append(" ").append(value);
  }
  return text;
}

std::string rounded_text(double value) {
  std::ostringstream text;
  text.precision(3);
  text << value;
  return text.str();
}

/// By how much luck alone beats guessing: a standard error of a share of rows, else a hundredth.
double margin_of(const Metric& metric, double guessed, std::uint64_t rows) {
  if (ml::has_classes(metric.objective) && metric.name != "log_loss") {
    return std::sqrt(guessed * (1 - guessed) / static_cast<double>(rows));
  }
  return guessed / 100;
}

/// The same where each member has kept the epoch that suited its own fold best, which makes noise
/// look learnt: on random labels that gained up to three standard errors.
double margin_of_folds(const Metric& metric, double guessed, std::uint64_t rows) {
  const double of_epochs = ml::has_classes(metric.objective) && metric.name != "log_loss"
                               ? 3 * margin_of(metric, guessed, rows)
                               : guessed * std::max(0.01, 8 / static_cast<double>(rows));
  const double to_perfect = metric.higher_is_better ? 1 - guessed : guessed;
  return std::min(of_epochs, 0.75 * to_perfect);
}

const char* advice_against_guessing(const TrainingPlan& plan, double error_of_guessing) {
  constexpr double kRare = 0.2;
  if (plan.rule.optimizer == ml::Optimizer::kGd && plan.rule.min_loss_change > 0) {
    return "try more rounds, or --min-loss-change 0, so that no task ends early";
  }
  if (!plan.is_ensemble()) {
    return "try it without hyper-parameters";
  }
  const bool has_rare_classes = ml::has_classes(plan.rule.objective) && error_of_guessing < kRare;
  return has_rare_classes && plan.metric.empty() ? "for rare classes try --class-weight balanced"
                                                 : "do the columns tell anything of the label?";
}

}  // namespace

std::vector<std::string> labels_of(const TrainingPlan& plan) {
  return ml::has_classes(plan.rule.objective) && plan.table.labels.empty()
             ? formats::numbered_labels(plan.rule.topology.classes())
             : plan.table.labels;
}

std::string_view trained_part(const TrainingPlan& plan,
                              std::uint32_t round,
                              std::string_view weights) {
  return plan.is_ensemble()
             ? weights.substr(0,
                              ml::networks_after(plan.rule, round) * ml::network_bytes(plan.rule))
             : weights;
}

formats::ModelFile model_frame(const JobSpecification& specification, const Outcome& outcome) {
  const TrainingPlan& plan = specification.training();
  const ml::TrainingRule& rule = plan.rule;
  formats::ModelFile model;
  model.topology = rule.topology;
  model.precision = rule.precision;
  model.standardization = rule.standardization;
  model.members = plan.is_ensemble() ? ml::networks_after(rule, outcome.round) : 1;
  if (model.members == 0) {
    throw Error(ErrorCode::kNotFound, "the search ended before it had a model");
  }
  const bool is_bare =
      model.members == 1 && plan.table.encoder.empty() && plan.table.labels.empty();
  auto& metadata = model.metadata;
  metadata["format"] = is_bare ? formats::kFormatOfNetwork : formats::kFormatOfTableModel;
  metadata["topology"] = topology_text(rule.topology);
  metadata["activation"] = name_of(rule.activation);
  metadata["job"] = outcome.job;
  metadata["round"] = std::to_string(outcome.round);
  metadata["optimizer"] = name_of(rule.optimizer);
  metadata["hyperparameters"] = hyperparameters_text(plan);
  metadata["seed"] = std::to_string(rule.seed);
  metadata["data_sha256"] = data_digest(specification).hex();
  metadata["validation_error"] =
      outcome.validation_error ? number_text(*outcome.validation_error) : "unknown";
  if (!outcome.metrics.empty()) {
    metadata["metrics"] = nlohmann::json(outcome.metrics).dump();
  }
  if (!plan.table.encoder.empty()) {
    metadata["encoder"] = plan.table.encoder;
  }
  if (!ml::has_classes(rule.objective)) {
    metadata["objective"] = name_of(rule.objective);
  } else if (!plan.table.labels.empty()) {
    metadata["labels"] = nlohmann::json(plan.table.labels).dump();
  } else {
    std::string& list = metadata["class_labels"];
    for (const std::string& label : labels_of(plan)) {
      list += (list.empty() ? "" : ",") + label;
    }
  }
  return model;
}

void check_model_fits_file(const JobSpecification& specification) {
  if (specification.prediction() != nullptr) {
    return;
  }
  // For the other metrics, and for the layers that a search chooses.
  constexpr std::size_t kSpareBytes = 256U << 10U;
  const TrainingPlan& plan = specification.training();
  Outcome last = {.job = std::string(kSpareBytes, ' '), .round = plan.rounds};
  if (plan.table.labels.size() <= kClassesNamed) {
    for (const std::string& label : plan.table.labels) {
      last.metrics[std::string(kF1Of) + label] = 0;
    }
  }
  const formats::ModelFile model = model_frame(specification, last);
  try {
    static_cast<void>(formats::encode_model_header(model));
  } catch (const Error&) {
    throw invalid_input(
        "the labels of the classes and the names and words of the columns are together too long "
        "for a model file; shorten them, or leave out columns by --ignore");
  }
}

Metrics metrics_in(const formats::ModelFile& model) try {
  constexpr std::size_t kBytesMax = 1U << 20U;  // An answer must hold them.
  return formats::parse_strict_json(model.said("metrics").substr(0, kBytesMax), "metrics")
      .get<Metrics>();
} catch (const Error&) {
  return {};
} catch (const nlohmann::json::exception&) {
  return {};
}

std::vector<std::pair<std::string, std::string>> rule_in(const formats::ModelFile& model) {
  // An answer must hold them.
  constexpr std::size_t kPartsMax = 64;
  constexpr std::size_t kPartBytesMax = 1'000;
  std::vector<std::pair<std::string, std::string>> rule;
  const std::string text = model.said("hyperparameters");
  for (std::size_t begin = 0; begin < text.size() && rule.size() < kPartsMax;) {
    const std::string part = text.substr(begin, text.find(", ", begin) - begin);
    begin += part.size() + 2;
    if (const std::size_t blank = part.find(' ');
        blank != std::string::npos && part.size() <= kPartBytesMax) {
      rule.emplace_back(part.substr(0, blank), part.substr(blank + 1));
    }
  }
  return rule;
}

std::string metric_in(const formats::ModelFile& model, ml::Objective objective) {
  for (const auto& [name, value] : rule_in(model)) {
    for (const Metric& metric : kMetrics) {
      if (name == "metric" && metric.name == value && metric.objective == objective) {
        return value;
      }
    }
  }
  return "";
}

std::string doubt_about(const TrainingPlan& plan,
                        const Scores& scores,
                        const Metrics& metrics,
                        std::span<const double> errors) {
  const bool has_classes = ml::has_classes(plan.rule.objective);
  const Metrics baseline = scores.baseline();
  const Metric& error = metric_called("", plan.rule.objective);
  const double error_of_guessing = value_of(error, baseline).value_or(0);
  if (has_classes && plan.rule.topology.classes() == 1) {
    return "the model has one class alone; is the label in another column? --label NAME says so";
  }
  if (has_classes && baseline.empty() && scores.rows() > 0) {
    return "no validation row has a label that the model knows; are the labels spelled alike?";
  }
  if (error_of_guessing == 0) {
    return "";  // Validation rows that are all alike tell nothing about that.
  }
  constexpr double kFar = 0.2;  // Of the way from no error to that of guessing.
  const auto best = std::min_element(errors.begin(), errors.end());
  if (!plan.is_ensemble() && (plan.metric.empty() || !plan.takes_best_round()) && !errors.empty() &&
      errors.back() - *best > kFar * std::max(error_of_guessing, *best) +
                                  margin_of(error, error_of_guessing, scores.rows())) {
    return "the training ended far worse than its best: validation error " +
           rounded_text(errors.back()) + " after " + rounded_text(*best) +
           (plan.takes_best_round() ? ", which is kept" : "; --early-stop N keeps the best") +
           "; a smaller --eta may help";
  }
  if (!has_classes && value_of(error, metrics) > 10 * error_of_guessing) {
    return "the model is far worse than always guessing the mean; a smaller --eta may help, unless "
           "the validation rows are unlike all others";
  }
  const Metric& asked = metric_called(plan.metric, plan.rule.objective);
  const Metric& metric = has_classes && value_of(asked, metrics) ? asked : error;
  const double guessed = *value_of(metric, baseline);
  const double reached = value_of(metric, metrics).value_or(guessed);
  const double gain = metric.cost(guessed) - metric.cost(reached);
  const bool seems_better = gain > margin_of(metric, guessed, scores.rows());
  if (seems_better && (!plan.validation.empty() || !plan.is_ensemble() ||
                       gain > margin_of_folds(metric, guessed, scores.rows()))) {
    return "";
  }
  return std::string(seems_better ? "by so few rows the model may be" : "the model is") +
         " no better than always guessing the " + (has_classes ? "commonest label: " : "mean: ") +
         std::string(metric.name) + ' ' + rounded_text(reached) + " against " +
         rounded_text(guessed) + "; " + advice_against_guessing(plan, error_of_guessing);
}

}  // namespace gradmill::evaluation
