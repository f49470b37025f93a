#include "pipeline/plan/metric_choice.h"

#include <array>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "ml/metrics/metric.h"
#include "model/label_index.h"
#include "model/signature.h"
#include "table/cell_text.h"

namespace gradmill::pipeline {
namespace {

/// Returns the index of 1, true or yes, if the other of two labels is its opposite.
std::optional<std::uint32_t> affirmative_class(const std::vector<std::string>& labels) {
  if (const model::LabelIndex index(labels);
      index.find("1") && (index.find("0") || index.find("-1"))) {
    return static_cast<std::uint32_t>(*index.find("1"));
  }
  constexpr auto kPairs = std::to_array<std::array<std::string_view, 2>>(
      {{"false", "true"}, {"no", "yes"}, {"n", "y"}, {"f", "t"}, {"negative", "positive"}});
  for (const auto& [no, yes] : kPairs) {
    for (const std::uint32_t index : {0U, 1U}) {
      if (table::folded_spelling(labels[index]) == yes &&
          table::folded_spelling(labels[1 - index]) == no) {
        return index;
      }
    }
  }
  return std::nullopt;
}

/// Finds an earlier model's class among two `labels`, even if its capitalisation has changed.
std::optional<std::size_t> find_former_class(const std::vector<std::string>& labels,
                                             const std::string& former) {
  if (const std::optional<std::size_t> exact = model::LabelIndex(labels).find(former)) {
    return exact;
  }
  const auto similar =
      std::ranges::find(labels, table::folded_spelling(former), &table::folded_spelling);
  return similar == labels.end() ? std::nullopt
                                 : std::optional<std::size_t>(similar - labels.begin());
}

/// A tie selects the second class.
std::uint32_t rarer_class(const table::Schema& schema, const std::vector<std::string>& labels) {
  const auto rows = [&](const std::string& label) {
    const auto found = std::ranges::find(schema.classes, label, &table::ValueFrequency::value);
    return found == schema.classes.end() ? 0 : found->rows;
  };
  return rows(labels[0]) < rows(labels[1]) ? 0 : 1;
}

Diagnostic wide_range_note(const TargetProfile& targets) {
  Diagnostic note = {
      .code = "wide_target_range",
      .message = "the target spans orders of magnitude, so the largest values dominate the RMSE",
      .remedy = {"metric", "rmsle", "use {} if relative errors matter"}};
  if (!targets.is_non_negative) {
    note.message += ", and its few negative values prevent a log link";
    note.remedy.advice = "if relative errors matter, remove those rows and use {}";
  }
  return note;
}

}  // namespace

bool estimates_mean(const std::string& metric) {
  return metric != "mae" && metric != "rmsle" && metric != "mape";
}

std::optional<ml::OutputTransform> output_for_metric(const DataShape& data,
                                                     const std::string& metric) {
  const TargetProfile& targets = data.targets;
  if (ml::has_classes(data.objective) || estimates_mean(metric)) {
    return std::nullopt;
  }
  const auto undefined_for = [&](const char* what) {
    return invalid_option("metric", metric + " is undefined for " + what, {"metric", "mae"});
  };
  if (targets.is_multi_label) {
    if (metric != "mae") {
      throw undefined_for("multi-label classification");
    }
    return std::nullopt;
  }
  if (metric == "rmsle" && !targets.is_non_negative) {
    throw undefined_for("negative targets");
  }
  if (metric == "mape" && targets.has_zero) {
    throw undefined_for("targets of zero");
  }
  const auto exponential = [&](ml::Link link) {
    return ml::OutputTransform{link, 0, 2 * targets.largest};
  };
  if (metric == "rmsle") {
    return exponential(ml::Link::kLog1p);
  }
  // Within a narrow range, relative errors are nearly proportional to absolute errors.
  if (metric == "mape" && targets.is_non_negative && targets.largest > 2 * targets.smallest) {
    return exponential(ml::Link::kRelative);
  }
  if (targets.is_skewed && !targets.has_zero) {
    return exponential(ml::Link::kLogMedian);
  }
  return targets.is_non_negative ? ml::OutputTransform{ml::Link::kMedian, 0}
                                 : ml::OutputTransform{ml::Link::kMedian};
}

std::uint32_t choose_positive_class(const std::vector<std::string>& labels,
                                    const TrainingOptions& options,
                                    table::Schema& schema) {
  if (labels.size() != 2) {
    if (!options.positive_class.empty()) {
      throw invalid_option(
          "positive_class",
          fmt::format("a positive class requires two classes, but there are {}", labels.size()));
    }
    return 1;
  }
  const std::string& earlier = options.precedent.positive_class;
  const std::optional<std::size_t> before = find_former_class(labels, earlier);
  const auto positive = static_cast<std::uint32_t>(
      options.positive_class.empty()
          ? affirmative_class(labels).value_or(before.value_or(rarer_class(schema, labels)))
          : model::find_class_index(labels, options.positive_class, "positive_class"));
  if (options.positive_class.empty() && before && *before != positive) {
    schema.warnings.push_back(
        {.code = "positive_class_changed",
         .message = fmt::format(
             "the positive class changes from {} to {}, and with it the meaning of a threshold",
             formats::in_quotes(earlier),
             formats::in_quotes(labels[positive])),
         .remedy = {"positive_class", earlier, "use {} to keep it"}});
  }
  schema.notes.push_back(
      {.code = "positive_class",
       .message = "the positive class is " + formats::in_quotes(labels[positive])});
  return positive;
}

void choose_metric(JobSpecification& job,
                   table::Schema& schema,
                   const TrainingOptions& options,
                   const std::vector<std::string>& labels,
                   const TargetProfile& targets) {
  const ml::Objective objective =
      labels.empty() ? ml::Objective::kSquaredError : ml::Objective::kCrossEntropy;
  const bool is_named = !options.metric.empty();
  const Metric& metric = metric_by_name(
      is_named || options.class_weights.empty() ? options.metric : "balanced_accuracy", objective);
  TrainingPlan& plan = job.training();
  if (metric.name != metric_by_name("", objective).name ||
      (is_named && job.ensemble() != nullptr)) {
    plan.metric = metric.name;
  }
  plan.tunes_decision = is_named && metric.tunes_decision;
  if (EnsemblePlan* const ensemble = job.ensemble()) {
    ensemble->portfolio.goal = {plan.metric, plan.positive_class, targets.spans_magnitudes};
  }
  if (targets.spans_magnitudes) {
    schema.notes.push_back(wide_range_note(targets));
  }
  if (options.metric == "mape" && !targets.is_non_negative) {
    schema.warnings.push_back(
        {.code = "loss_differs_from_metric",
         .message = "the loss for mape needs positive targets, so training minimises the absolute "
                    "error; remove the negative targets, or change their sign"});
  }
}

}  // namespace gradmill::pipeline
