#include "engine/plan/table_columns.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/stop.h"
#include "engine/plan/folds.h"
#include "engine/plan/training_labels.h"
#include "ml/metrics/metric.h"
#include "table/profile/row_order.h"

namespace gradmill::engine {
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

table::ColumnType type_in_model(const table::EncodedColumn& column) {
  if (const auto* const number = std::get_if<table::NumericInput>(&column.input)) {
    return number->date_format.empty() ? table::ColumnType::kNumber : table::ColumnType::kDate;
  }
  return std::holds_alternative<table::NgramInput>(column.input) ? table::ColumnType::kText
                                                                 : table::ColumnType::kCategory;
}

void read_initial_model(TablePlan& plan) {
  WarmStart initial(plan.data.initial_model, plan.options);
  if (!initial.has_networks()) {
    plan.replaced.emplace(std::move(initial));
    plan.options.init_from.clear();
    return;
  }
  plan.signature = plan.warm_start.emplace(std::move(initial)).signature();
  plan.data.training.format.date_format = plan.options.columns.date_format;
  for (const Diagnostic& warning :
       plan.signature.prepare_table(plan.data.training, plan.data.files.training.front())) {
    plan.data.training.notes.push_back(warning);
  }
}

void analyze_table(TablePlan& plan, const Population* population) {
  const std::vector<table::Column>& columns = plan.data.training.columns;
  table::SchemaOptions options = plan.options.columns;
  options.keeps_numeric_columns = !plan.options.uses_default_recipe();
  options.has_backbone = plan.is_head();
  options.tests_label_order = !depends_on_task(plan.options);
  if (plan.warm_start) {
    options.date_format.clear();  // The model has read the dates.
  }
  if (const auto& earlier = plan.predecessor()) {
    for (const table::EncodedColumn& column : earlier->signature().encoder.columns()) {
      options.types.try_emplace(column.name, type_in_model(column));
    }
  }
  options.uses_text =
      plan.warm_start ? plan.signature.encoder.is_compact() : plan.options.uses_default_recipe();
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
  std::vector<std::string> targets;
  for (const std::size_t target : plan.job.schema.targets) {
    targets.push_back(columns[target].name);
  }
  if (plan.warm_start && targets != plan.signature.encoder.header().targets) {
    throw invalid_option("init_from",
                         plan.options.init_from + " predicts column " +
                             formats::in_quotes(plan.signature.encoder.header().targets.front()) +
                             ", but the job has different targets");
  }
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

void choose_labels(TablePlan& plan) {
  const std::size_t inherited = plan.signature.labels.size();
  plan.signature.labels = class_labels(plan.job.schema, plan.options, plan.signature);
  if (const auto& earlier = plan.predecessor();
      earlier && plan.options.positive_class.empty() && plan.signature.labels.size() == 2 &&
      std::ranges::count(plan.signature.labels, earlier->positive_class()) > 0) {
    plan.options.positive_class = earlier->positive_class();
  }
  if (plan.warm_start && plan.signature.labels.size() > inherited) {
    plan.note({.code = "classes_added",
               .message = fmt::format("new classes added to those of {}: {}, e.g. {}",
                                      plan.options.init_from,
                                      plan.signature.labels.size() - inherited,
                                      formats::in_quotes(plan.signature.labels.back()))});
  }
}

}  // namespace

void plan_columns(TablePlan& plan, const Population* population) {
  if (plan.data.has_appended_weights) {
    plan.options.columns.weight = plan.data.training.columns.back().name;
  }
  if (!plan.options.init_from.empty()) {
    read_initial_model(plan);
  }
  analyze_table(plan, population);
  if (const auto& earlier = plan.predecessor()) {
    earlier->exclude_new_columns(plan.job.schema);
  }
  choose_embedded_columns(plan);
  choose_labels(plan);
}

}  // namespace gradmill::engine
