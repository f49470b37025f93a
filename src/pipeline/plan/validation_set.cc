#include "pipeline/plan/validation_set.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "ml/parameter_bytes.h"
#include "pipeline/plan/outliers.h"
#include "pipeline/plan/sample_weights.h"
#include "pipeline/plan/split_warnings.h"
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

RowKeys sorted_keys(const RowKeys& all, const model::Rows& rows) {
  RowKeys keys;
  keys.reserve(rows.size());
  for (const std::uint32_t row : rows) {
    keys.push_back(all[row]);
  }
  std::sort(keys.begin(), keys.end());
  return keys;
}

void add_schema_warning(table::Schema& schema, const char* code, std::string line) {
  if (!line.empty()) {
    schema.warnings.push_back({.code = code, .message = std::move(line)});
  }
}

/// Prepares the validation table and returns its labelled rows.
model::Rows labelled_validation_rows(DataSet& data,
                                     const model::Signature& signature,
                                     table::Schema& schema) {
  const std::string& name = data.files.validation.front();
  for (const Diagnostic& warning : signature.prepare_table(*data.validation, name)) {
    data.validation->notes.push_back(warning);
  }
  for (const Diagnostic& note : data.validation->notes) {
    schema.notes.emplace_back(note).message.insert(0, "validation data: ");
  }
  try {
    model::Rows rows = signature.labelled_rows(*data.validation);
    if (rows.empty()) {
      throw invalid_input("no row has a label");
    }
    if (rows.size() < data.validation->rows()) {
      add_schema_warning(schema,
                         "missing_labels",
                         "validation rows without a label: " +
                             std::to_string(data.validation->rows() - rows.size()) +
                             "; these rows are excluded");
    }
    if (const std::string unknown = signature.unknown_labels(*data.validation, rows);
        !unknown.empty()) {
      add_schema_warning(schema,
                         "unknown_labels",
                         "validation rows with a label not seen in training: " + unknown);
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
           std::ranges::find(targets, column.name) == targets.end();
  });
}

}  // namespace

std::vector<std::string> used_columns(const model::Signature& signature) {
  std::vector<std::string> used = signature.encoder.header().targets;
  for (const table::EncodedColumn& column : signature.encoder.columns()) {
    used.push_back(column.name);
  }
  used.insert(used.end(), signature.text_columns.begin(), signature.text_columns.end());
  return used;
}

ValidationSet select_validation_rows(DataSet& data,
                                     const model::Signature& signature,
                                     const model::Rows& training,
                                     const model::Rows& held_out,
                                     TrainingJob& job,
                                     bool splits_duplicates) {
  TrainingPlan& plan = job.specification.training();
  model::Rows rows =
      data.validation ? labelled_validation_rows(data, signature, job.schema) : held_out;
  const table::Table& table = data.validation ? *data.validation : data.training;
  const table::Column* const weights = find_validation_weights(table, job.schema, rows);
  if (signature.labels.empty()) {
    const std::size_t all = rows.size();
    add_schema_warning(
        job.schema,
        "validation_outliers",
        exclude_validation_outliers(
            data.training, training, table, rows, signature.encoder, job.specification.rounds()));
    plan.table.outliers_removed = rows.size() < all;
  }
  if (plan.table.encoder.empty() && needs_imputation(table, rows, signature)) {
    // Store the medians, or the model could not predict rows that its validation error includes.
    plan.table.encoder = signature.encoder.text();
  }
  const std::vector<std::string> used = used_columns(signature);
  const RowKeys of_training = table::row_hashes(data.training, used);
  const RowKeys of_validation = data.validation ? table::row_hashes(table, used) : RowKeys();
  const RowKeys& keys = data.validation ? of_validation : of_training;
  const std::string same = duplicate_files_warning(data, of_training, keys);
  add_schema_warning(job.schema, "duplicate_files", same);
  if (data.validation) {
    add_schema_warning(
        job.schema,
        "optimistic_validation",
        leakage_warning(sorted_keys(of_training, training), sorted_keys(keys, rows)));
  } else if (same.empty() && splits_duplicates) {
    add_schema_warning(
        job.schema, "duplicate_rows", duplicate_rows_warning(sorted_keys(of_training, training)));
  }
  std::vector<std::string> identifying = with_targets_last(signature.encoder.header());
  if (weights != nullptr) {  // Metrics with different weights are not comparable.
    identifying.push_back(weights->name);
  }
  const RowKeys whole = table::row_hashes(table, identifying);
  plan.table.validation_rows =
      sha256(ml::bytes_from<std::uint64_t>(sorted_keys(whole, rows.empty() ? training : rows)));
  std::sort(rows.begin(), rows.end(), [&](std::uint32_t a, std::uint32_t b) {
    return std::pair(keys[a], whole[a]) < std::pair(keys[b], whole[b]);
  });
  return {rows, weights != nullptr ? column_weights(*weights, rows) : std::vector<double>()};
}

}  // namespace gradmill::pipeline
