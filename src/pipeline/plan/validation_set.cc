// Selects and checks a job's validation rows.
#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "ml/parameter_bytes.h"
#include "model/drift.h"
#include "model/input_counts.h"
#include "pipeline/plan/outliers.h"
#include "pipeline/plan/planning.h"
#include "pipeline/plan/row_split.h"
#include "pipeline/plan/sample_weights.h"
#include "table/profile/row_order.h"

namespace gradmill::pipeline {
namespace {

/// Returns all column names with the targets last, so that row hashes reflect the choice of target.
std::vector<std::string> with_targets_last(const table::Header& header) {
  std::vector<std::string> names = header.names;
  const std::set<std::string> targets(header.targets.begin(), header.targets.end());
  std::erase_if(names, [&](const std::string& name) { return targets.contains(name); });
  names.insert(names.end(), header.targets.begin(), header.targets.end());
  return names;
}

/// Returns the names of the target columns, followed by those of the feature and embedded columns.
std::vector<std::string> used_columns(const model::Signature& signature) {
  std::vector<std::string> used = signature.encoder.header().targets;
  for (const table::EncodedColumn& column : signature.encoder.columns()) {
    used.push_back(column.name);
  }
  used.insert(used.end(), signature.text_columns.begin(), signature.text_columns.end());
  return used;
}

/// Prepares the sample of the validation table, and returns its labelled rows.
model::Rows labelled_validation_rows(Planning& planning) {
  TableProfile& profile = *planning.validation;
  table::Table& table = profile.sample();
  const std::string& name = planning.facts.files.validation.front();
  Diagnostics notes = reader_notes(planning.facts.validation_notes, profile);
  Diagnostics warnings = planning.signature.prepare_table(table, name);
  const model::Rows all = model::rows_from(0, table.rows());
  model::add_drift_warnings(planning.signature.training,
                            model::count_inputs(planning.signature, model::TableRows{&table, all}),
                            "",
                            warnings);
  for (Diagnostic& warning : warnings) {
    notes.push_back(profile.qualify(std::move(warning)));
  }
  for (Diagnostic& note : notes) {
    note.message.insert(0, "validation data: ");
    planning.note(std::move(note));
  }
  try {
    model::Rows rows = planning.signature.labelled_rows(table);
    require_input(!rows.empty(), "no row has a label");
    if (const std::string unknown = planning.signature.unknown_labels(table, rows);
        !unknown.empty()) {
      planning.warn(profile.qualify(
          {.code = "unknown_labels",
           .message = "validation rows with a label not seen in training: " + unknown}));
    }
    return rows;
  } catch (const Error& error) {
    throw with_context(name, error);
  }
}

/// Returns the weight column of the table that has the validation `rows`, or null. Removes the rows
/// of zero weight.
const table::Column* find_validation_weights(const table::Table& table,
                                             table::Schema& schema,
                                             model::Rows& rows) {
  if (!schema.weight) {
    return nullptr;
  }
  const std::string& name = schema.columns[*schema.weight].name;
  const auto column = std::ranges::find(table.columns, name, &table::Column::name);
  if (column == table.columns.end()) {
    schema.notes.push_back(
        {.code = "unweighted_validation",
         .column = name,
         .message = "the validation data has no sample weights, so the metrics are unweighted"});
    return nullptr;
  }
  remove_weightless_rows(*column, rows, "the validation data");
  return &*column;
}

/// Returns whether any of `rows` has a feature value that must be imputed.
bool needs_imputation(const table::Table& table,
                      const model::Rows& rows,
                      const model::Signature& signature) {
  const std::vector<std::string>& targets = signature.encoder.header().targets;
  return std::ranges::any_of(table.columns, [&](const table::Column& column) {
    return std::ranges::any_of(rows,
                               [&](std::uint32_t row) { return !column.cells[row].is_number(); }) &&
           !std::ranges::contains(targets, column.name);
  });
}

/// Sorts the validation `rows` of `table` by their content, and returns their identity. Without
/// any, that is the identity of the training rows.
Digest identify_rows(const Planning& planning,
                     const TableProfile& profile,
                     const table::Column* weights,
                     model::Rows& rows) {
  const table::Table& table = profile.sample();
  std::vector<std::string> names = with_targets_last(planning.signature.encoder.header());
  if (weights != nullptr) {  // Metrics with different weights are not comparable.
    names.push_back(weights->name);
  }
  const std::vector<std::uint64_t> whole = table::row_hashes(table, names);
  std::vector<std::uint64_t> hashes;
  for (const std::uint32_t row : rows.empty() ? planning.rows : rows) {
    hashes.push_back(whole[row]);
  }
  std::ranges::sort(hashes);
  if (!rows.empty()) {
    const auto used = table::row_hashes(table, used_columns(planning.signature));
    std::ranges::sort(
        rows, {}, [&](std::uint32_t row) { return std::pair(used[row], whole[row]); });
  }
  if (profile.has_all_labelled_rows()) {
    return sha256(ml::bytes_from<std::uint64_t>(hashes));
  }
  // The sample depends on the order of the rows, which matters only if some are held out.
  if (rows.empty() || planning.validation != nullptr) {
    hashes.clear();
  }
  std::uint64_t& sum = hashes.emplace_back();
  for (const auto& [file, hash] : profile.totals().file_hashes) {
    sum += hash;
  }
  return sha256(ml::bytes_from<std::uint64_t>(hashes) + join_list(names));
}

/// Returns a rule without a placement. `weights` is null, or a column of the profile's sample.
EncodingRule encoding_rule(const Planning& planning,
                           const TableProfile& profile,
                           const table::Column* weights) {
  const model::Signature& signature = planning.signature;
  EncodingRule rule = {signature.encoder.text(), signature.labels, signature.text_columns};
  rule.first_rows = profile.first_rows();
  if (weights != nullptr) {
    rule.weight = weights->name;
    rule.largest_weight = 0;
    for (const table::Cell cell : weights->cells) {  // A sample includes the largest.
      rule.largest_weight = std::max(rule.largest_weight, cell.is_number() ? cell.number() : 0);
    }
  }
  return rule;
}

}  // namespace

void plan_validation(Planning& planning, Training training, TablePlan& plan) {
  const model::Signature& signature = planning.signature;
  const bool is_separate = planning.validation != nullptr;
  const TableProfile& profile = is_separate ? *planning.validation : planning.training;
  const table::Table& table = profile.sample();
  model::Rows rows = is_separate ? labelled_validation_rows(planning) : training.held_out;
  const table::Column* const weights = find_validation_weights(table, planning.schema, rows);
  TableOrigin& origin = plan.specification.training().table;
  bool excludes_outliers = false;
  if (signature.labels.empty()) {
    const std::size_t all = rows.size();
    const std::string message = exclude_validation_outliers(planning.sample(),
                                                            planning.rows,
                                                            table,
                                                            rows,
                                                            signature.encoder,
                                                            plan.specification.rounds());
    planning.warn(profile.qualify({.code = "validation_outliers", .message = message}));
    origin.outliers_removed = rows.size() < all;
    excludes_outliers = message.empty() || origin.outliers_removed;
  }
  if (origin.encoder.empty() && needs_imputation(table, rows, signature)) {
    // Store the medians, or the model could not predict rows that its validation error includes.
    origin.encoder = signature.encoder.text();
  }
  origin.validation_rows = identify_rows(planning, profile, weights, rows);

  const std::optional<std::size_t> weight = planning.schema.weight;
  plan.training = encoding_rule(
      planning, planning.training, weight ? &planning.sample().columns[*weight] : nullptr);
  plan.training.has_appended_weights = planning.facts.has_appended_weights;
  plan.training.total = planning.schema.total;
  plan.training.placement = std::move(training.placement);
  if (is_separate) {
    plan.validation = encoding_rule(planning, profile, weights);
  }
  EncodingRule& rule = is_separate ? plan.validation : plan.training;
  if (excludes_outliers && !rows.empty() && !profile.has_all_labelled_rows()) {
    rule.inlier_bounds = inlier_bounds(planning.sample(), planning.rows, signature.encoder);
  }

  const bool by_file = planning.options.shards_by_file();
  const DataFiles& files = planning.facts.files;
  const std::uint64_t expected = is_separate || profile.has_all_labelled_rows()
                                     ? profile.extrapolate(rows.size())
                                     : training.held_out_rows;
  const std::vector<model::Rows> shards =
      rows.empty() ? std::vector<model::Rows>()
      : by_file
          ? split_by_file(
                rows, profile.origins(), (is_separate ? files.validation : files.training).size())
          : split_round_robin(rows, shard_count(expected, training.shape.features));
  rule.placement.validation_shards = static_cast<std::uint32_t>(shards.size());
  if (!is_separate) {
    training.shards.insert(training.shards.end(), shards.begin(), shards.end());
  } else if (profile.has_all_labelled_rows()) {
    rule.placement.list(shards, {}, profile.positions());
  } else {
    rule.placement.hashed = HashRule{.by_file = by_file};
  }
  if (!plan.training.placement.hashed) {
    plan.training.placement.list(training.shards, training.blocks, planning.training.positions());
  }
}

}  // namespace gradmill::pipeline
