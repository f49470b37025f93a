// Decides what each column is for, and how it is encoded.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/stop.h"
#include "ml/metrics/metric.h"
#include "pipeline/plan/metric_choice.h"
#include "pipeline/plan/monotone_check.h"
#include "pipeline/plan/planning.h"
#include "pipeline/plan/training_labels.h"
#include "table/profile/column_roles.h"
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

table::SchemaOptions schema_options(const Planning& planning) {
  table::SchemaOptions options = planning.options.columns;
  options.keeps_numeric_columns = !planning.options.uses_default_recipe();
  options.has_backbone = planning.is_head();
  options.tests_label_order = !depends_on_task(planning.options);
  options.uses_text = planning.options.uses_default_recipe();
  return options;
}

void choose_embedded_columns(Planning& planning) {
  const table::Schema& schema = planning.schema;
  for (std::size_t n = 0; n < schema.columns.size(); ++n) {
    if (schema.is_input(n) && !schema.is_feature(n)) {
      planning.signature.text_columns.push_back(schema.columns[n].name);
    }
  }
  if (planning.is_head() && planning.signature.text_columns.empty()) {
    throw invalid_input(Diagnostic{.code = "no_text_column",
                                   .message = "the table has no text column for the backbone",
                                   .remedy = {"as", "COLUMN=text", "mark one with {}"}});
  }
}

/// Finds the monotone columns in the encoded rows.
void locate_monotone_columns(const Planning& planning, DataShape& shape) {
  const table::Encoder& encoder = planning.signature.encoder;
  const std::vector<std::string>& labels = planning.signature.labels;
  std::set<std::string> seen;
  std::vector<std::pair<std::size_t, int>> constrained;
  for (const auto& [given, direction] : planning.options.monotone) {
    if (labels.size() > 2) {
      throw invalid_option(
          "monotone",
          "requires regression or two classes, but there are " + std::to_string(labels.size()));
    }
    const std::string& name =
        planning.schema.columns[table::find_column(planning.sample(), given, "monotone")].name;
    const auto column = std::ranges::find(encoder.columns(), name, &table::EncodedColumn::name);
    const auto* const number = column == encoder.columns().end()
                                   ? nullptr
                                   : std::get_if<table::NumericInput>(&column->input);
    if (number == nullptr || !number->date_format.empty()) {
      throw invalid_option("monotone",
                           "column " + formats::in_quotes(name) +
                               " is not a numeric feature; omit it, or code its order as numbers");
    }
    if (!seen.insert(name).second) {
      throw invalid_option("monotone",
                           "column " + formats::in_quotes(name) + " is named more than once");
    }
    const auto index = static_cast<std::size_t>(column - encoder.columns().begin());
    constrained.emplace_back(index, direction);
    const bool is_reversed = labels.size() == 2 && planning.positive_class == 0;
    ((direction > 0) != is_reversed ? shape.increasing_values : shape.decreasing_values)
        .push_back(encoder.offsets()[index]);
  }
  for (const auto& [index, direction] : constrained) {
    check_monotone_direction(planning, index, direction);
  }
}

}  // namespace

void plan_columns(Planning& planning) {
  const TrainingOptions& options = planning.options;
  table::Schema& schema = planning.schema =
      planning.training.infer_schema(schema_options(planning));
  throw_if_stopped(options.stop);
  table::normalize_dates(planning.sample(), schema);
  planning.rows = table::canonical_row_order(planning.sample(), schema);
  check_classes(schema, planning.training.extrapolate(planning.rows.size()), options);
  const std::size_t fewest =
      options.uses_default_recipe() || planning.validation == nullptr ? 4 : 1;
  if (planning.rows.size() < fewest) {
    throw invalid_input("too few labelled rows: " + std::to_string(planning.rows.size()) +
                        "; at least " + std::to_string(fewest) +
                        " are needed for training and validation");
  }
  if (planning.validation == nullptr) {
    std::ranges::move(split_suggestions(planning.sample(), schema),
                      std::back_inserter(schema.warnings));
  }
  choose_embedded_columns(planning);
  planning.signature.labels = class_labels(schema, options);
  planning.positive_class = choose_positive_class(planning.signature.labels, options, schema);
}

DataShape fit_encoder(Planning& planning, std::uint64_t table_rows) {
  throw_if_stopped(planning.options.stop);
  table::Schema& schema = planning.schema;
  model::Signature& signature = planning.signature;
  table::EncoderOptions how = encoder_options(schema, planning.options, planning.is_head());
  std::map<std::size_t, std::uint64_t> counted_values;
  if (!planning.training.has_all_labelled_rows()) {
    how.frequencies = [&](std::size_t column) {
      std::vector<table::ValueFrequency> all = planning.training.frequencies(column);
      counted_values[column] = all.size();
      return all;
    };
  }
  const table::Encoder fitted =
      table::Encoder::fitted(planning.sample(), schema, planning.rows, how);
  for (const auto& [column, values] : counted_values) {
    planning.training.set_counted_values(schema.columns[column], values);
  }
  table::Header header = fitted.header();
  if (planning.facts.has_appended_weights) {
    header.names.pop_back();
  } else if (schema.weight) {
    header.weight = schema.columns[*schema.weight].name;
  }
  signature.encoder = table::Encoder(std::move(header), fitted.columns(), fitted.is_compact());

  const bool has_classes = schema.task == table::Task::kClassification;
  DataShape shape = {
      .rows = table_rows,
      .features = static_cast<std::uint32_t>(signature.encoder.features() +
                                             signature.text_columns.size() *
                                                 planning.facts.embedding_width),
      .outputs =
          static_cast<std::uint32_t>(has_classes ? signature.labels.size() : schema.targets.size()),
      .objective = has_classes ? ml::Objective::kCrossEntropy : ml::Objective::kSquaredError};
  shape.set_columns(signature.encoder, schema.time ? schema.columns[*schema.time].name : "");
  locate_monotone_columns(planning, shape);
  if (!has_classes) {
    shape.targets = profile_targets(signature, planning.sample(), planning.rows);
    // A named metric says what matters.
    shape.targets.spans_magnitudes &= planning.options.metric.empty();
  }
  return shape;
}

}  // namespace gradmill::pipeline
