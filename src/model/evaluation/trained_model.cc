#include "model/evaluation/trained_model.h"

#include <cmath>
#include <cstddef>
#include <numbers>
#include <sstream>

#include <nlohmann/json.hpp>

#include "base/error.h"
#include "base/formats/strict_json.h"
#include "base/json_codec.h"
#include "base/number_text.h"
#include "base/plain_text.h"
#include "ml/config/config_names.h"
#include "model/evaluation/difficulty.h"
#include "model/evaluation/prediction_intervals.h"
#include "model/evaluation/shareable_warning.h"
#include "model/evaluation/totals.h"
#include "protocol/model_metadata.h"
#include "protocol/promotion.h"

namespace gradmill::evaluation {
namespace {

constexpr std::size_t kLineBytesMax = 2'000;  // Stored texts must fit in an RPC response.

std::string encoded_warning(const char* code,
                            const std::string& message,
                            const Remedy& remedy = {}) {
  return encode_diagnostic({.code = code, .message = message, .remedy = remedy});
}

std::string unreliable_score_warning() {
  return encoded_warning(
      kSuspectedLeakCode,
      "the score is not reliable if a feature leaks the label",
      {.option = "ignore", .advice = "use {} if that column is unknown at prediction time"});
}

/// Names the constant prediction that a model has to beat.
std::string baseline_name(const ml::Problem& problem) {
  if (ml::has_classes(problem.objective)) {
    return "majority class";
  }
  return problem.is_multi_label ? "label frequencies" : "mean";
}

/// Returns the targets' training means if validation is by time, and nothing otherwise. The mean of
/// the later rows would be an unfair baseline, because no forecast can know it.
std::span<const double> baseline_means(const TrainingPlan& plan, const ml::Problem& problem) {
  const std::span<const double> means = problem.standardization.mean;
  const std::size_t features = problem.row_width;
  if (!plan.table.split.starts_with("time ") || means.size() <= features) {
    return {};
  }
  return means.subspan(features);
}

/// Lists the hyperparameters that hold for the whole model.
std::string hyperparameters_text(const JobSpecification& specification,
                                 const ml::Selection& selection) {
  std::vector<ml::LearnerPtr> kept;
  for (const ml::CandidateResult& result : selection.candidates) {
    if (result.weight > 0) {
      kept.push_back(specification.ensemble()->portfolio.candidate(result.candidate));
    }
  }
  std::string text;
  for (const auto& [name, value] : hyperparameters(specification, kept)) {
    text.append(text.empty() ? "" : ", ").append(name).append(" ").append(value);
  }
  return text;
}

/// The derived columns come last in a row, and a member reads all of them or none.
bool reads_last_field(const ml::WeightedMember& weighted) {
  const ml::InputLayout inputs = ml::InputLayout::from_text(weighted.member->settings()["inputs"]);
  return inputs.empty() || inputs.fields.back().encoding != ml::InputEncoding::kIgnored;
}

/// Completes EnsemblePlan::recipe with the candidates that have weight. Returns "" if there is
/// none.
std::string recipe_text(const EnsemblePlan& plan, const ml::Selection& selection) try {
  nlohmann::json recipe = parse_json(plan.recipe);
  for (const ml::CandidateResult& result : selection.candidates) {
    if (result.weight > 0) {
      const auto [position, steps] = plan.portfolio.origin(result.candidate);
      nlohmann::json candidate = parse_json(plan.candidate_recipes.at(position));
      if (steps > 0) {
        candidate["growth_steps"] = steps;
        candidate["grows_gradually"] = plan.portfolio.growth_steps > 0;
      }
      recipe["candidates"].push_back(std::move(candidate));
    }
  }
  return recipe.dump();
} catch (const std::exception&) {
  return "";  // Predictions do not depend on the recipe.
}

std::string rounded_text(double value) {
  std::ostringstream text;
  text.precision(3);
  text << value;
  return text.str();
}

/// Returns the gain over the baseline that chance can explain: one standard error for a
/// proportion or a correlation, and 1% for other metrics. With many rows, a likelihood-ratio test
/// detects a smaller gain in log loss.
double chance_margin(const Metric& metric, double baseline_value, std::uint64_t rows) {
  if (metric.name == "mcc") {
    return 1 / std::sqrt(static_cast<double>(rows));
  }
  if (metric.name == "log_loss") {
    return std::min(baseline_value / 100, 10 / static_cast<double>(rows));
  }
  if (ml::has_classes(metric.objective)) {
    return std::sqrt(baseline_value * (1 - baseline_value) / static_cast<double>(rows));
  }
  return baseline_value / 100;
}

/// Returns the chance margin for out-of-fold metrics. They are optimistic because each member keeps
/// the best epoch on its own fold; on random labels this gained up to three standard errors.
double out_of_fold_margin(const Metric& metric, double baseline_value, std::uint64_t rows) {
  const double chance = chance_margin(metric, baseline_value, rows);
  const double per_row = baseline_value / static_cast<double>(rows);
  // Choosing an epoch gains no less log-likelihood if one class is rare and the baseline is small.
  const double of_likelihood =
      16 * std::max(per_row, std::numbers::ln2 / static_cast<double>(rows));
  const double of_epochs = metric.name == "log_loss"           ? std::max(chance, of_likelihood)
                           : ml::has_classes(metric.objective) ? 3 * chance
                                                               : std::max(chance, 8 * per_row);
  const double to_perfect = metric.higher_is_better ? 1 - baseline_value : baseline_value;
  return std::min(of_epochs, 0.75 * to_perfect);
}

/// Returns whether the classes are imbalanced and the AUC is clearly above chance. A calibrated
/// model may never predict a rare class, so its error rate can equal the baseline's even though its
/// probabilities are useful.
bool ranks_rare_classes_well(const ml::Scores& scores,
                             const Metrics& metrics,
                             double baseline_error) {
  constexpr double kMinorityShareMax = 1.0 / 3;
  constexpr double kAucGainMin = 0.1;
  constexpr double kStandardErrors = 4;  // Allows for selecting the best epoch on the same rows.
  const auto auc = metrics.find("auc");
  return auc != metrics.end() && baseline_error < kMinorityShareMax &&
         auc->second - 0.5 >
             std::max(kAucGainMin, kStandardErrors * scores.auc_null_standard_error());
}

/// Returns whether a regression is clearly better by `metric` than any of about 20 quantiles of the
/// target. A model that was trained to discount large errors need not have a good RMSE.
bool beats_every_constant(const Metric& metric, const ml::Scores& scores) {
  std::vector<std::pair<double, double>> examples = scores.examples();
  std::ranges::sort(examples);
  const auto loss = [&](const double* constant) {
    ml::Scores sample({}, examples.size());
    for (const auto& [actual, predicted] : examples) {
      sample.add({&actual, 1}, {constant != nullptr ? constant : &predicted, 1});
    }
    return value_of(metric, sample.metrics()).value_or(0);
  };
  double best = HUGE_VAL;
  for (std::size_t n = 0; n < examples.size(); n += 1 + examples.size() / 20) {
    best = std::min(best, loss(&examples[n].first));
  }
  return loss(nullptr) < best - out_of_fold_margin(metric, best, examples.size());
}

std::string poor_model_warning(const char* code,
                               const std::string& message,
                               const JobSpecification& specification,
                               double baseline_error) {
  constexpr double kRare = 0.2;
  const RoundsPlan* const rounds = specification.rounds();
  if (rounds != nullptr && rounds->rule.optimizer == ml::Optimizer::kGd &&
      rounds->rule.min_loss_change > 0) {
    return encoded_warning(
        code,
        message,
        {"min_loss_change", "0", "try more rounds, or {} so that tasks do not stop early"});
  }
  if (rounds != nullptr) {
    return encoded_warning(code, message + "; try the default hyperparameters");
  }
  if (specification.ensemble()->portfolio.is_temporal &&
      specification.training().validation.empty()) {
    return encoded_warning(
        code,
        message +
            "; either the features are unrelated to the label, or the relation changed in the "
            "latest rows, which the saved model has also been trained on");
  }
  const bool has_rare_classes =
      ml::has_classes(specification.objective()) && baseline_error < kRare;
  return has_rare_classes && specification.training().metric.empty()
             ? encoded_warning(
                   code, message, {"class_weight", "balanced", "for rare classes try {}"})
             : encoded_warning(code,
                               message + "; check that the features are related to the label");
}

/// Returns the metadata that does not depend on the trained networks.
std::map<std::string, std::string> job_metadata(const JobSpecification& specification,
                                                const Outcome& outcome) {
  const TrainingPlan& plan = specification.training();
  std::map<std::string, std::string> metadata;
  metadata["job"] = outcome.job;
  metadata["round"] = std::to_string(outcome.round);
  metadata["seed"] = std::to_string(specification.learner()->seed());
  metadata["data_sha256"] = data_digest(specification).hex();
  metadata["validation_error"] =
      outcome.validation_error ? number_text(*outcome.validation_error) : "unknown";
  if (!outcome.metrics.empty()) {
    metadata["metrics"] = nlohmann::json(outcome.metrics).dump();
  }
  if (const Digest& rows = plan.table.validation_rows; rows != Digest()) {
    // Cross-validated scores also depend on the kind of split.
    const bool has_split = !plan.table.split.empty() && plan.validation.empty();
    metadata["validation_sha256"] =
        (has_split ? sha256(rows.hex() + plan.table.split) : rows).hex();
  }
  if (plan.table.whole_images) {
    metadata["image_fit"] = "whole";
  }
  if (!plan.table.encoder.empty()) {
    metadata["encoder"] = plan.table.encoder;
  }
  if (!plan.table.profile.empty()) {
    metadata["training_profile"] = plan.table.profile;
  }
  if (!plan.table.fingerprint.empty()) {
    metadata["row_fingerprint"] = plan.table.fingerprint;
  }
  if (!plan.table.group.empty()) {
    metadata["group"] = plan.table.group;
  }
  if (ml::has_classes(specification.objective())) {
    metadata["labels"] = nlohmann::json(labels_of(specification)).dump();
  }
  if (!plan.table.warnings.empty()) {
    metadata["warnings"] = nlohmann::json(shareable_warnings(plan.table.warnings))
                               .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  }
  if (plan.table.suspects_leak) {
    metadata["suspects_leak"] = "true";
  }
  if (!plan.table.split.empty()) {
    metadata["split"] = plain_line(plan.table.split);
  }
  return metadata;
}

/// Returns the first strings of a JSON list in the metadata, or none if it is malformed.
std::vector<std::string> stored_lines(const formats::ModelFile& model, const std::string& key) try {
  constexpr std::size_t kLinesMax = 100;
  auto lines = formats::parse_strict_json("{\"all\":" + model.metadata_value(key) + '}', key)
                   .at("all")
                   .get<std::vector<std::string>>();
  lines.resize(std::min(lines.size(), kLinesMax));
  return lines;
} catch (const Error&) {
  return {};
} catch (const nlohmann::json::exception&) {
  return {};
}

std::vector<std::string> stored_names(const formats::ModelFile& model, const char* key) {
  std::vector<std::string> lines = stored_lines(model, key);
  for (std::string& line : lines) {
    line = plain_line(line.substr(0, kLineBytesMax));
  }
  return lines;
}

}  // namespace

std::vector<std::string> labels_of(const JobSpecification& specification) {
  const std::vector<std::string>& labels = specification.training().table.labels;
  return labels.empty() ? formats::numbered_labels(specification.learner()->problem().class_count())
                        : labels;
}

formats::ModelFile trained_model(const JobSpecification& specification,
                                 const Outcome& outcome,
                                 const TrainedMembers& trained) {
  formats::ModelFile model = {trained_problem(specification, trained),
                              trained.members,
                              job_metadata(specification, outcome)};
  formats::store_decision(outcome.decision, model);
  model.metadata["hyperparameters"] = hyperparameters_text(specification, trained.selection);
  if (const EnsemblePlan* const plan = specification.ensemble();
      plan != nullptr && !plan->recipe.empty()) {
    model.metadata["recipe"] = recipe_text(*plan, trained.selection);
    if (!plan->derived_names.empty() && std::ranges::any_of(model.members, reads_last_field)) {
      model.metadata["derived_names"] = nlohmann::json(plan->derived_names).dump();
    }
  }
  std::string residuals = outcome.intervals.residual_quantiles.empty()
                              ? residual_quantiles(model.problem, trained.selection.out_of_fold)
                              : outcome.intervals.residual_quantiles;
  if (!residuals.empty()) {
    model.metadata[kResidualQuantilesKey] = std::move(residuals);
  }
  if (!outcome.intervals.difficulty.empty()) {
    model.metadata[kDifficultyKey] = outcome.intervals.difficulty;
  }
  return model;
}

void add_crosses(const JobSpecification& specification,
                 const BlobLoader& load,
                 formats::ModelFile& model) {
  model.crosses = trained_crosses(specification, model.members, load);
  if (model.crosses == nullptr) {
    return;
  }
  std::vector<std::string> names = specification.ensemble()->cross_names;
  names.resize(model.crosses->tables.size());
  std::erase(names, "");
  if (!names.empty()) {
    model.metadata["cross_names"] = nlohmann::json(names).dump();
  }
}

formats::ModelFile untrained_model(const JobSpecification& specification) {
  return trained_model(specification, {}, untrained_members(specification));
}

void check_model_fits_file(const JobSpecification& specification) {
  if (!specification.is_training()) {
    return;
  }
  // Reserve header space for the metrics, plots, intervals and the selected members.
  constexpr std::size_t kSpareBytes = 1024U << 10U;
  const TrainingPlan& plan = specification.training();
  Outcome last;
  if (plan.table.labels.size() <= kClassesNamed) {
    for (const std::string& label : plan.table.labels) {
      last.metrics[std::string(kF1Of) + label] = 0;
    }
  }
  const formats::ModelFile model =
      trained_model(specification, last, untrained_members(specification));
  try {
    static_cast<void>(formats::encode_model_header(model, kSpareBytes));
  } catch (const Error&) {
    throw invalid_input(Diagnostic{
        .code = "metadata_too_large",
        .message =
            "the class labels, column names and categories are together too long for a model file",
        .remedy = {.option = "ignore", .advice = "shorten them, or use {} to exclude columns"}});
  }
}

Metrics stored_metrics(const formats::ModelFile& model) try {
  constexpr std::size_t kBytesMax = 1U << 20U;  // The metrics must fit in an RPC response.
  return formats::parse_strict_json(model.metadata_value("metrics").substr(0, kBytesMax), "metrics")
      .get<Metrics>();
} catch (const Error&) {
  return {};
} catch (const nlohmann::json::exception&) {
  return {};
}

std::vector<std::string> stored_warnings(const formats::ModelFile& model) {
  // This also escapes and truncates them. Formats 6 and 7 quote cells.
  return shareable_warnings(stored_lines(model, "warnings"));
}

std::vector<std::string> stored_crosses(const formats::ModelFile& model) {
  return stored_names(model, "cross_names");
}

std::vector<std::string> stored_derived_columns(const formats::ModelFile& model) {
  return stored_names(model, "derived_names");
}

std::string stored_split(const formats::ModelFile& model) {
  return plain_line(model.metadata_value("split").substr(0, kLineBytesMax));
}

std::string leak_warning(const formats::ModelFile& model) {
  return model.metadata_value("suspects_leak") == "true" ? unreliable_score_warning() : "";
}

std::vector<std::pair<std::string, std::string>> stored_hyperparameters(
    const formats::ModelFile& model) {
  // The hyperparameters must fit in an RPC response.
  constexpr std::size_t kPartsMax = 64;
  constexpr std::size_t kPartBytesMax = 1'000;
  std::vector<std::pair<std::string, std::string>> rule;
  const std::string text = model.metadata_value("hyperparameters");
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

std::string stored_selection_metric(const formats::ModelFile& model, ml::Objective objective) {
  for (const auto& [name, value] : stored_hyperparameters(model)) {
    for (const Metric& metric : kMetrics) {
      if (name == "metric" && metric.name == value && metric.objective == objective) {
        return value;
      }
    }
  }
  return "";
}

Metrics baseline_metrics(const JobSpecification& specification, const ml::Scores& scores) {
  return scores.baseline(
      baseline_means(specification.training(), specification.learner()->problem()));
}

namespace {

/// Returns a warning unless the model clearly beats a constant prediction.
std::string baseline_warning(const JobSpecification& specification,
                             const ml::Scores& scores,
                             const Metrics& metrics) {
  const TrainingPlan& plan = specification.training();
  const RoundsPlan* const rounds = specification.rounds();
  const ml::Problem problem = specification.learner()->problem();
  const bool has_classes = ml::has_classes(specification.objective());
  const Metrics baseline = baseline_metrics(specification, scores);
  const Metric& error = metric_by_name("", specification.objective());
  const double baseline_error = value_of(error, baseline).value_or(0);
  if (has_classes && problem.outputs == 1) {
    return encoded_warning(
        "constant_label",
        "the model has only one class",
        {.option = "label", .advice = "use {} if the label is in another column"});
  }
  if (has_classes && baseline.empty() && scores.rows() > 0) {
    return encoded_warning(
        "unknown_labels",
        "no validation row has a label that the model knows; check the spelling of the labels");
  }
  if (baseline_error == 0) {
    return "";  // No model can beat the baseline on constant validation labels.
  }
  const Metric& asked = metric_by_name(metric_name(specification), specification.objective());
  if (!has_classes && !value_of(asked, baseline) && beats_every_constant(asked, scores)) {
    return "";
  }
  if (!has_classes && value_of(error, metrics) > 10 * baseline_error) {
    return encoded_warning(
        kPoorModelCode,
        "the model is far worse than always guessing the " + baseline_name(problem),
        {.option = "learning_rate",
         .advice =
             "try a smaller {}, and check that the validation data resembles the training data"});
  }
  const Metric& metric = has_classes && value_of(asked, metrics) ? asked : error;
  const double baseline_value = *value_of(metric, baseline);
  const double reached = value_of(metric, metrics).value_or(baseline_value);
  const double gain = metric.cost(baseline_value) - metric.cost(reached);
  const bool seems_better = gain > chance_margin(metric, baseline_value, scores.rows());
  if (seems_better && (!plan.validation.empty() || rounds != nullptr ||
                       gain > out_of_fold_margin(metric, baseline_value, scores.rows()))) {
    return "";
  }
  // A good ranking does not excuse predictions that are significantly worse than the baseline.
  if (gain > -3 * chance_margin(metric, baseline_value, scores.rows()) &&
      ranks_rare_classes_well(scores, metrics, baseline_error)) {
    return "";
  }
  return poor_model_warning(
      seems_better ? "uncertain_model" : kPoorModelCode,
      std::string(seems_better ? "with so few rows, the model may be" : "the model is") +
          " no better than always guessing the " + baseline_name(problem) + ": " +
          std::string(metric.name) + ' ' + rounded_text(reached) + " versus " +
          rounded_text(baseline_value),
      specification,
      baseline_error);
}

/// Returns a warning with `code` if training in rounds has ended far worse than its best round.
std::string instability_warning(const char* code,
                                const JobSpecification& specification,
                                const ml::Scores& scores,
                                std::span<const double> errors) {
  constexpr double kFar = 0.2;  // Tolerated deterioration, as a fraction of the baseline error.
  const RoundsPlan* const rounds = specification.rounds();
  if (rounds == nullptr || errors.empty() ||
      (rounds->takes_best_round() && !rounds->metric.empty())) {
    return "";
  }
  const Metric& error = metric_by_name("", specification.objective());
  const double baseline = value_of(error, baseline_metrics(specification, scores)).value_or(0);
  const double best = std::ranges::min(errors);
  const bool is_far_worse =
      errors.back() - best >
      kFar * std::max(baseline, best) + chance_margin(error, baseline, scores.rows());
  if (baseline == 0 || !is_far_worse) {
    return "";
  }
  const bool keeps_best = rounds->takes_best_round();
  return encoded_warning(
      code,
      "training ended far worse than its best round: final validation error " +
          rounded_text(errors.back()) + ", best " + rounded_text(best) +
          (keeps_best ? " (the best round is kept)" : ""),
      keeps_best
          ? Remedy{.option = "learning_rate", .advice = "a smaller {} may help"}
          : Remedy{.option = "early_stop",
                   .advice = "use {} to keep the best round; a smaller learning rate may help"});
}

}  // namespace

std::string quality_warning(const JobSpecification& specification,
                            const ml::Scores& scores,
                            const Metrics& metrics,
                            std::span<const double> errors) {
  const std::string warning = baseline_warning(specification, scores, metrics);
  // Instability explains a poor score better, but the promotion rule must still recognise it.
  const bool is_poor = !warning.empty() && decode_diagnostic(warning).code == kPoorModelCode;
  if (std::string unstable = instability_warning(
          is_poor ? kPoorModelCode : "unstable_training", specification, scores, errors);
      !unstable.empty()) {
    return unstable;
  }
  return warning.empty() && specification.training().table.suspects_leak
             ? unreliable_score_warning()
             : warning;
}

}  // namespace gradmill::evaluation
