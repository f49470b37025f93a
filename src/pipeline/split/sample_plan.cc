#include "pipeline/split/sample_plan.h"

#include <algorithm>
#include <numeric>

#include <fmt/core.h>

#include "model/label_index.h"
#include "model/monitoring/input_counts.h"
#include "pipeline/encode/table_encoding.h"
#include "pipeline/plan/held_out_folds.h"
#include "pipeline/plan/outliers.h"
#include "pipeline/plan/plan_notes.h"
#include "pipeline/plan/split_warnings.h"
#include "protocol/specification_codec.h"

namespace gradmill::pipeline {
namespace {

bool has_too_few_labels(const TableProfile& profile) {
  return 20 * profile.totals().labelled <= profile.totals().rows;
}

/// Sets the rule's weight column if `sample`, which includes the largest weight, has it.
void set_weight_rule(const table::Table& sample, const table::Schema& schema, EncodingRule& rule) {
  for (const table::Column& column : sample.columns) {
    if (schema.weight && column.name == schema.columns[*schema.weight].name) {
      rule.weight = column.name;
      rule.largest_weight = 0;
      for (const table::Cell cell : column.cells) {
        rule.largest_weight = std::max(rule.largest_weight, cell.is_number() ? cell.number() : 0);
      }
    }
  }
}

/// A sample without repeated inputs does not show that the table has none.
bool keeps_copies_together(const TablePlan& plan) {
  std::vector<std::uint64_t> inputs = input_hashes(plan.data.training, plan.job.schema, plan.rows);
  std::ranges::sort(inputs);
  return plan.repeats != RepeatedRows::kIndependent ||
         std::ranges::adjacent_find(inputs) == inputs.end();
}

/// May add a member to `plan`; see choose_held_out_folds().
EncodingRule training_rule(TablePlan& plan, const RowOrigins& origins) {
  const table::Table& sample = plan.data.training;
  const table::Schema& schema = plan.job.schema;
  EncodingRule rule = {.encoder = plan.job.specification.training().table.encoder,
                       .labels = plan.signature.labels,
                       .total = schema.total};
  set_weight_rule(sample, schema, rule);
  RowPlacement& placement =
      rule.placement.emplace(RowPlacement{plan.shards.size(), plan.candidates.front().members});
  std::vector<std::uint64_t> keys(plan.rows.size());
  if (schema.group) {
    rule.group = sample.columns[*schema.group].name;
    keys = row_keys({}, &sample.columns[*schema.group], plan.rows);
    placement.fit_keys(keys, true);
  } else if (keeps_copies_together(plan)) {
    keys = row_keys(
        encode_features(plan.signature, sample, plan.rows, plan.options.stop), nullptr, plan.rows);
    placement.fit_keys(keys, false);
  }
  std::vector<double> times(plan.rows.size());
  if (schema.time && !schema.group) {
    rule.time = schema.columns[*schema.time].name;
    rule.time_format = schema.columns[*schema.time].date_format;
    times = read_row_times(sample.columns[*schema.time], rule.time_format, plan.rows);
    placement.periods = TimePeriods::of(times);
  }
  std::vector<std::uint8_t> blocks(plan.rows.size());
  for (std::size_t n = 0; n < blocks.size(); ++n) {
    blocks[n] = placement.place(keys[n], position_hash(origins.rows[plan.rows[n]]), times[n]).block;
  }
  placement.fold_numbers = choose_held_out_folds(plan, blocks);
  return rule;
}

EncodingRule validation_rule(const TablePlan& plan) {
  if (!plan.data.validation) {
    return {};
  }
  const TableOrigin& origin = plan.job.specification.training().table;
  EncodingRule rule = {origin.encoder, plan.signature.labels};
  set_weight_rule(*plan.data.validation, plan.job.schema, rule);
  for (const std::size_t target : plan.job.schema.targets) {
    if (const table::Column& column = plan.data.training.columns[target]; origin.outliers_removed) {
      rule.target_bounds[column.name] = inlier_bounds(column, plan.rows);
    }
  }
  return rule;
}

/// Applies duplicate_files_warning() to tables with one row per file.
std::string duplicate_partitioned_files(const TableProfile& training,
                                        const TableProfile* validation) {
  const auto list =
      [](const TableProfile& profile, table::Table& rows, std::vector<std::string>& paths) {
        RowKeys keys;
        for (const auto& [file, hash] : profile.totals().file_hashes) {
          keys.push_back(hash);
          rows.file_ends.push_back(keys.size());
          paths.push_back(profile.origins().paths.at(file));
        }
        return keys;
      };
  DataSet data;
  const RowKeys of_training = list(training, data.training, data.files.training);
  const RowKeys of_validation =
      validation == nullptr ? RowKeys()
                            : list(*validation, data.validation.emplace(), data.files.validation);
  return duplicate_files_warning(data, of_training, of_validation);
}

/// Makes a diagnostic about a sample true of its table.
Diagnostic restate(Diagnostic diagnostic,
                   const TableProfile& training,
                   const TableProfile* validation) {
  const std::string& text = diagnostic.message;
  const bool is_about_validation =
      validation != nullptr &&
      (text.find("validation data") != text.npos || text.starts_with("validation rows") ||
       text.starts_with(validation->origins().paths.begin()->second + ':'));
  const TableProfile& profile = is_about_validation ? *validation : training;
  const bool has_counts = is_about_validation || diagnostic.code == "duplicate_rows" ||
                          diagnostic.code == "optimistic_validation" ||
                          diagnostic.code == "constant_label" ||
                          diagnostic.code == "too_many_classes";
  if (has_counts && profile.sample().rows() < profile.totals().rows) {
    diagnostic.message += fmt::format(" (found in a sample of {} rows)", profile.sample().rows());
  }
  if (text.find(" validation rows also occur ") != text.npos) {
    diagnostic.message.insert(0, "at least ");  // Only sampled training rows were compared.
  }
  return profile.origins().locate(std::move(diagnostic));
}

void restate_schema(TablePlan& plan, const TableProfile& training, const TableProfile* validation) {
  table::Schema& schema = plan.job.schema;
  training.complete_schema(schema);
  const auto is_artefact = [&](const Diagnostic& diagnostic) {
    if (diagnostic.code == "dominant_weight") {
      const ColumnTotals& weights = training.totals().columns.at(diagnostic.column);
      return 2 * weights.maximum <= weights.sum;
    }
    return diagnostic.code == "duplicate_files" || diagnostic.code == "categories_merged";
  };
  for (Diagnostics* const list : {&schema.notes, &schema.warnings}) {
    std::erase_if(*list, is_artefact);
    for (Diagnostic& diagnostic : *list) {
      diagnostic = restate(diagnostic, training, validation);
    }
  }
  std::ranges::move(merged_category_notes(plan.signature.encoder, schema),
                    std::back_inserter(schema.notes));
  if (const std::string same = duplicate_partitioned_files(training, validation); !same.empty()) {
    schema.warnings.push_back({.code = "duplicate_files", .message = same});
  }
  schema.notes.push_back(
      {.code = "partitioned",
       .message = fmt::format("the table is read in partitions; types, bins and the numbers of "
                              "distinct values are estimated from {} of its {} rows",
                              training.sample().rows(),
                              schema.rows)});
}

/// Returns the rows of each class in the whole table. A sample overstates rare classes.
std::vector<std::uint64_t> whole_class_counts(const TablePlan& plan, TableProfile& training) {
  const model::Signature& signature = plan.signature;
  const std::uint64_t labelled = training.totals().labelled;
  std::vector<std::uint64_t> classes(signature.labels.size());
  if (!classes.empty()) {
    const model::LabelIndex index(signature.labels);
    for (const auto& [label, rows] : training.frequencies(plan.job.schema.targets.front())) {
      if (const auto found = index.find(label)) {
        classes[*found] += rows;
      }
    }
  }
  if (std::reduce(classes.begin(), classes.end()) != labelled) {  // They were not all counted.
    classes = signature.training.classes;
    for (std::uint64_t& rows : classes) {
      rows = rows * labelled / signature.training.counts.rows;
    }
  }
  return classes;
}

/// Extrapolates the sample's training profile, and corrects it with the exact totals.
model::TrainingProfile whole_training_profile(const TablePlan& plan, TableProfile& training) {
  const TableTotals& totals = training.totals();
  const table::Encoder& encoder = plan.signature.encoder;
  model::TrainingProfile profile = plan.signature.training;
  profile.classes = whole_class_counts(plan, training);
  model::rescale_counts(profile.counts, totals.labelled);
  if (totals.labelled != totals.rows || !plan.job.schema.total.is_missing()) {
    return profile;  // The totals include rows that training skips.
  }
  for (std::size_t k = 0; k < profile.columns.size(); ++k) {
    const table::EncodedColumn& known = encoder.columns()[k];
    const auto found = totals.columns.find(known.name);
    if (found == totals.columns.end() || encoder.header().units.contains(known.name)) {
      continue;  // The totals count quantities as strings.
    }
    const ColumnTotals& cells = found->second;
    std::uint64_t& missing = profile.counts.columns[k][InputCounts::kMissing];
    if (model::ColumnProfile& usual = profile.columns[k]; usual.has_range()) {
      usual.minimum = std::min(usual.minimum, cells.minimum);
      usual.maximum = std::max(usual.maximum, cells.maximum);
      missing = totals.rows - cells.numbers;
    } else if (!std::holds_alternative<table::NumericInput>(known.input)) {
      missing = cells.missing;
    }
  }
  return profile;
}

}  // namespace

std::optional<SamplePlan> plan_from_samples(TableProfile& training,
                                            const TableProfile* validation,
                                            const DataFiles& files,
                                            const TrainingOptions& options,
                                            Diagnostics notes) try {
  if (has_too_few_labels(training) || (validation != nullptr && has_too_few_labels(*validation))) {
    return std::nullopt;
  }
  DataSet data = {files, training.sample()};
  std::ranges::copy(training.totals().notes, std::back_inserter(notes));
  std::uint64_t rows = training.totals().rows;
  if (validation != nullptr) {
    data.validation = validation->sample();
    std::ranges::copy(validation->totals().notes, std::back_inserter(notes));
    rows += validation->totals().rows;
  }
  data.training.notes = condense(notes);
  const Population population = {training.totals().labelled,
                                 std::bind_front(&TableProfile::infer_schema, &training),
                                 std::bind_front(&TableProfile::frequencies, &training)};
  TablePlan plan = plan_table(std::move(data), options, {}, &population);
  plan.signature.check_encoded_size(rows, options.feature_bytes_max);
  SamplePlan result = {{}, {}, training_rule(plan, training.origins()), validation_rule(plan)};
  restate_schema(plan, training, validation);
  plan.job.specification.training().table.profile = whole_training_profile(plan, training).text();
  // A specification needs shards to be valid, and a few rows will do.
  plan.shards = {{plan.rows.front(), plan.rows.back()}};
  plan.blocks.clear();
  plan.validation_shards.clear();
  const TrainingJob job = encode_planned_table(std::move(plan));
  result.specification = encode_specification(job.specification);
  result.schema = table::encode_schema(job.schema);
  return result;
} catch (const Error& error) {
  throw Error(error.code(), restate(error.diagnostic(), training, validation));
}

}  // namespace gradmill::pipeline
