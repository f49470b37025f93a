#include "pipeline/plan/table_columns.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/stop.h"
#include "ml/metrics/metric.h"
#include "pipeline/plan/folds.h"
#include "pipeline/plan/training_labels.h"
#include "table/profile/row_order.h"

namespace gradmill::pipeline {
namespace {

/// Returns whether the options were chosen for a task, which the features must then not overrule.
bool depends_on_task(const TrainingOptions& options) {
  const bool has_class_metric = std::ranges::any_of(kMetrics, [&](const Metric& metric) {
    return metric.name == options.metric && ml::has_classes(metric.objective);
  });
  return has_class_metric || !options.positive_class.empty() || options.classes ||
         !options.class_weights.empty() || options.given.contains("label-smoothing") ||
         options.shards_by_file();
}

void analyze_table(TablePlan& plan, const Population* population) {
  const std::vector<table::Column>& columns = plan.data.training.columns;
  table::SchemaOptions options = plan.options.columns;
  options.keeps_numeric_columns = !plan.options.uses_default_recipe();
  options.has_backbone = plan.is_head();
  options.tests_label_order = !depends_on_task(plan.options);
  options.uses_text = plan.options.uses_default_recipe();
  for (std::size_t left = std::min<std::size_t>(plan.options.target_count, columns.size());
       left > 0;
       --left) {
    options.label += join_list({columns[columns.size() - left].name}) + (left > 1 ? "," : "");
  }
  plan.job.schema = population != nullptr ? population->infer_schema(plan.data.training, options)
                                          : table::infer_schema(plan.data.training, options);
  throw_if_stopped(plan.options.stop);
  table::normalize_dates(plan.data.training, plan.job.schema);
  plan.rows = table::canonical_row_order(plan.data.training, plan.job.schema);
  check_classes(plan.job.schema, plan.rows.size(), plan.options);
  const std::size_t fewest = plan.options.uses_default_recipe() || !plan.data.validation ? 4 : 1;
  if (plan.rows.size() < fewest) {
    throw invalid_input("too few labelled rows: " + std::to_string(plan.rows.size()) +
                        "; at least " + std::to_string(fewest) +
                        " are needed for training and validation");
  }
  if (!plan.data.validation) {
    for (Diagnostic& diagnostic : split_suggestions(plan.data.training, plan.job.schema)) {
      plan.warn(std::move(diagnostic));
    }
  }
}

void choose_embedded_columns(TablePlan& plan) {
  for (std::size_t n = 0; n < plan.job.schema.columns.size(); ++n) {
    if (plan.job.schema.is_input(n) && !plan.job.schema.is_feature(n)) {
      plan.signature.text_columns.push_back(plan.job.schema.columns[n].name);
    }
  }
  if (plan.is_head() && plan.signature.text_columns.empty()) {
    throw invalid_input(Diagnostic{.code = "no_text_column",
                                   .message = "the table has no text column for the backbone",
                                   .remedy = {"as", "COLUMN=text", "mark one with {}"}});
  }
}

}  // namespace

void plan_columns(TablePlan& plan, const Population* population) {
  if (plan.data.has_appended_weights) {
    plan.options.columns.weight = plan.data.training.columns.back().name;
  }
  analyze_table(plan, population);
  choose_embedded_columns(plan);
  plan.signature.labels = class_labels(plan.job.schema, plan.options);
}

}  // namespace gradmill::pipeline
