#include "pipeline/plan/table_plan.h"

#include <algorithm>
#include <filesystem>
#include <numeric>

#include <fmt/core.h>

#include "base/binary_codec.h"
#include "base/formats/text.h"
#include "base/stop.h"
#include "model/input_counts.h"
#include "model/label_index.h"
#include "model/row_fingerprint.h"
#include "pipeline/plan/hidden_subjects.h"
#include "pipeline/plan/metric_choice.h"
#include "pipeline/plan/outliers.h"
#include "pipeline/plan/plan_notes.h"
#include "pipeline/plan/planning.h"
#include "pipeline/plan/sample_weights.h"
#include "pipeline/plan/split_warnings.h"
#include "protocol/specification_codec.h"

namespace gradmill::pipeline {

auto as_tuple(MaybeConst<JoinRule> auto& rule) {
  return std::tie(rule.standardizes_features,
                  rule.has_robust_targets,
                  rule.reports_repeats,
                  rule.embedding_width);
}

namespace {

/// Decides how validation treats weighted rows, and says so.
void classify_counts(Planning& planning) {
  if (!planning.options.uses_default_recipe() && planning.validation != nullptr) {
    return;  // There are no folds.
  }
  planning.counts = classify_weights(
      planning.sample(), planning.schema, planning.rows, planning.training.has_all_labelled_rows());
  if (planning.counts == CountFolds::kByInput) {
    planning.fold_columns = input_columns(planning.schema);
  }
  if (planning.counts != CountFolds::kOrdinary) {
    planning.note({.code = "count_weights",
                   .message = std::string("the weights are treated as counts of observations; ") +
                              (planning.counts == CountFolds::kDivided
                                   ? "every fold has an equal part of each row"
                                   : "rows with identical features stay in one fold")});
  }
}

/// Keeps the rows of unnamed subjects together. Otherwise validation would reward memorising them.
void group_hidden_subjects(Planning& planning) {
  if (planning.options.uses_default_recipe() && !planning.schema.group && !planning.schema.time &&
      planning.counts == CountFolds::kOrdinary) {
    const HiddenSubjects subjects =
        find_hidden_subjects(planning.sample(), planning.training.positions(), planning.schema);
    planning.fold_columns = subjects.columns;
    std::erase_if(planning.schema.warnings, [&](const Diagnostic& warning) {
      return warning.code == "group_split_suggested" && !subjects.columns.empty();
    });
    planning.warn(subjects.warning());
  }
}

void check_weights(Planning& planning) {
  if (!planning.options.class_weights.empty()) {  // An unknown class is an error before encoding.
    const std::vector<std::string>& labels = planning.signature.labels;
    static_cast<void>(
        class_factors(labels, planning.options.class_weights, std::vector<double>(labels.size())));
  }
  if (!planning.schema.weight) {
    return;
  }
  const table::Column& weights = planning.sample().columns[*planning.schema.weight];
  const std::map<std::string, ColumnTotals>& totals = planning.training.totals().columns;
  if (totals.empty() || 2 * totals.at(weights.name).maximum > totals.at(weights.name).sum) {
    planning.warn({.code = "dominant_weight",
                   .column = weights.name,
                   .message = dominant_weight_warning(weights, planning.rows)});
  }
}

/// Extrapolates the training profile of a sample, and corrects it with the exact totals.
void extrapolate_profile(const Planning& planning, model::TrainingProfile& profile) {
  const TableTotals& totals = planning.training.totals();
  const table::Encoder& encoder = planning.signature.encoder;
  for (std::uint64_t& rows : profile.classes) {
    rows = planning.training.extrapolate(rows);
  }
  const model::LabelIndex index(planning.signature.labels);
  for (const auto& [label, rows] : planning.schema.classes) {  // A sample overstates rare classes.
    profile.classes.at(index.find(label).value()) = rows;
  }
  model::rescale_counts(profile.counts, totals.labelled);
  if (totals.labelled != totals.rows || !planning.schema.total.is_missing()) {
    return;  // The totals include rows that training skips.
  }
  for (std::size_t k = 0; k < profile.columns.size(); ++k) {
    const table::EncodedColumn& known = encoder.columns()[k];
    if (encoder.header().units.contains(known.name)) {
      continue;  // The totals count quantities as strings.
    }
    const ColumnTotals& cells = totals.columns.at(known.name);
    std::uint64_t& missing = profile.counts.columns[k][InputCounts::kMissing];
    if (model::ColumnProfile& usual = profile.columns[k]; usual.has_range()) {
      usual.minimum = std::min(usual.minimum, cells.minimum);
      usual.maximum = std::max(usual.maximum, cells.maximum);
      missing = totals.rows - cells.numbers;
    } else if (!std::holds_alternative<table::NumericInput>(known.input)) {
      missing = cells.missing;
    }
  }
}

/// Records what the model has to know about its table. `labelled` are all usable rows of the
/// sample.
void describe_table(Planning& planning, const model::Rows& labelled, TrainingPlan& plan) {
  const table::Schema& schema = planning.schema;
  const model::Signature& signature = planning.signature;
  TableOrigin& origin = plan.table;
  if (!signature.encoder.is_plain()) {
    origin.encoder = signature.encoder.text();
  }
  if (signature.labels !=
      formats::numbered_labels(static_cast<std::uint32_t>(signature.labels.size()))) {
    origin.labels = signature.labels;
  }
  if (planning.facts.backbone) {
    origin.backbone = planning.facts.backbone;
    origin.text_columns = signature.text_columns;
  }
  origin.suspects_leak = schema.suspects_leak;
  origin.split = planning.validation != nullptr ? "" : split_name(schema);
  model::TrainingProfile profile = model::TrainingProfile::fitted(
      signature, planning.sample(), labelled, schema.time ? schema.columns[*schema.time].name : "");
  if (!planning.training.has_all_labelled_rows()) {
    extrapolate_profile(planning, profile);
  }
  if (!planning.is_head()) {
    origin.fingerprint = model::row_fingerprint(
        signature, planning.sample(), labelled, planning.training.extrapolate(labelled.size()));
  }
  origin.group = schema.group ? schema.columns[*schema.group].name : "";
  origin.profile = profile.text();
  planning.signature.training = std::move(profile);
  plan.has_sample_weights = schema.weight.has_value();
}

void add_table_notes(Planning& planning) {
  // Beside files that are not named as training data, valid_permits.csv may be just one of them.
  const auto has_word = [](const std::vector<std::string>& files, std::string_view word) {
    return !files.empty() &&
           std::filesystem::path(files.front()).filename().string().starts_with(word);
  };
  if (const DataFiles& files = planning.facts.files;
      has_word(files.validation, "valid") && !has_word(files.training, "train")) {
    planning.note(
        {.code = "validation_files",
         .message = formats::in_quotes(
                        std::filesystem::path(files.validation.front()).filename().string()) +
                    " is validation data, so the model is not trained on it"});
  }
  if (!planning.facts.files.ignored.empty()) {
    planning.note(ignored_files_note(planning.facts.files.ignored));
  }
  std::ranges::move(merged_category_notes(planning.signature.encoder, planning.schema),
                    std::back_inserter(planning.schema.notes));
  if (!planning.training.is_complete()) {
    planning.note(
        {.code = "sampled",
         .message = fmt::format(
             "types, bins and the numbers of distinct values are estimated from {} of the {} rows",
             planning.sample().rows(),
             planning.schema.rows)});
  }
  planning.warn({.code = "duplicate_files",
                 .message = duplicate_files_warning(planning.training, planning.validation)});
}

}  // namespace

Diagnostics reader_notes(Diagnostics notes, const TableProfile& profile) {
  Diagnostics of_partitions = profile.totals().notes;
  std::erase_if(of_partitions,  // Splitting has read the first rows too.
                [&](const Diagnostic& note) { return std::ranges::contains(notes, note); });
  std::ranges::move(condense(of_partitions, profile.totals().skipped_rows),
                    std::back_inserter(notes));
  return notes;
}

RowGroups find_fold_groups(const Planning& planning) {
  if (!planning.fold_columns.empty()) {
    return RowGroups::of_keys(
        HashRule{.inputs = planning.fold_columns}.keys(planning.sample(), planning.rows));
  }
  return RowGroups::of_column(planning.sample(), planning.schema, planning.rows);
}

HashRule hash_rule(const Planning& planning, std::uint64_t folds) {
  const table::Schema& schema = planning.schema;
  HashRule rule = {folds};
  if (schema.group) {
    rule.group = schema.columns[*schema.group].name;
    rule.balance_groups(rule.keys(planning.sample(), planning.rows));
    return rule;
  }
  rule.inputs = planning.fold_columns;
  if (schema.time) {
    rule.time = schema.columns[*schema.time].name;
    rule.time_format = schema.columns[*schema.time].date_format;
    rule.periods = time_periods(planning.sample(), schema, planning.rows);
  }
  return rule;
}

TablePlan plan_table(TableProfile& training,
                     TableProfile* validation,
                     const TableFacts& facts,
                     TrainingOptions options) {
  Planning planning = {training, validation, facts, std::move(options)};
  training.sample().notes = reader_notes(facts.training_notes, training);
  plan_columns(planning);
  const model::Rows labelled = planning.rows;  // Before any are held out or repeated.
  classify_counts(planning);
  group_hidden_subjects(planning);
  Training chosen =
      planning.options.uses_default_recipe() ? plan_ensemble(planning) : plan_rounds(planning);
  throw_if_stopped(planning.options.stop);
  planning.signature.check_encoded_size(
      training.totals().rows + (validation != nullptr ? validation->totals().rows : 0),
      planning.options.feature_bytes_max);

  TablePlan plan = {chosen.specification};
  plan.specification.training().positive_class = planning.positive_class;
  choose_metric(plan.specification,
                planning.schema,
                planning.options,
                planning.signature.labels,
                chosen.shape.targets);
  check_weights(planning);
  describe_table(planning, labelled, plan.specification.training());
  plan.join = {.standardizes_features =
                   planning.options.standardize && !planning.signature.encoder.is_compact(),
               .has_robust_targets = ml::has_absolute_loss(chosen.link),
               .reports_repeats = validation == nullptr && !planning.schema.group &&
                                  planning.fold_columns.empty() &&
                                  planning.counts == CountFolds::kOrdinary,
               .embedding_width = facts.embedding_width};
  plan.features = planning.signature.encoder.features();
  plan.crosses = std::move(chosen.crosses);
  plan_validation(planning, std::move(chosen), plan);
  add_table_notes(planning);
  plan.schema = std::move(planning.schema);
  return plan;
}

std::string TablePlan::encode() const {
  BinaryWriter writer;
  writer.write(encode_binary(training));
  writer.write(encode_binary(validation));
  writer.write(encode_specification(specification));
  writer.write(table::encode_schema(schema));
  writer.write(join);
  writer.write(features);
  writer.write(crosses);
  return std::move(writer.bytes);
}

TablePlan TablePlan::decode(std::string_view bytes) {
  BinaryReader reader{bytes};
  const auto next = [&] { return reader.take(reader.next<std::uint64_t>()); };
  TablePlan plan;
  plan.training = decode_binary<EncodingRule>(next());
  plan.validation = decode_binary<EncodingRule>(next());
  plan.specification = decode_plan(next());
  BinaryReader::require(plan.specification.is_training() && plan.specification.shards.empty() &&
                        plan.specification.training().validation.empty());
  plan.schema = table::decode_schema(next());
  reader.read(plan.join);
  reader.read(plan.features);
  reader.read(plan.crosses);
  BinaryReader::require(plan.crosses.crosses.empty() || plan.specification.ensemble() != nullptr);
  return plan;
}

EncodingRule TablePlan::decode_rule(std::string_view bytes, bool is_validation) {
  BinaryReader reader{bytes};
  if (is_validation) {
    reader.take(reader.next<std::uint64_t>());
  }
  return decode_binary<EncodingRule>(reader.take(reader.next<std::uint64_t>()));
}

}  // namespace gradmill::pipeline
