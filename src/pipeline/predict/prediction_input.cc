#include "pipeline/predict/prediction_input.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "model/bad_rows.h"
#include "model/drift.h"
#include "model/input_counts.h"

namespace gradmill::pipeline {
namespace {

/// Copies the columns to pass through. Absent identifiers are ignored, as no model needs them.
std::vector<table::Column> passed_columns(const table::Table& table,
                                          const std::vector<std::string>& identifiers,
                                          const std::vector<std::string>& keep) {
  std::set<std::string> absent(keep.begin(), keep.end());
  std::vector<table::Column> columns;
  for (const table::Column& column : table.columns) {
    if (absent.erase(column.name) > 0 || std::ranges::contains(identifiers, column.name)) {
      columns.push_back(column);
    }
  }
  if (!absent.empty()) {
    throw invalid_option("keep",
                         fmt::format("the table has no column {}; its columns range from {} to {}",
                                     formats::in_quotes(*absent.begin()),
                                     formats::in_quotes(table.columns.front().name),
                                     formats::in_quotes(table.columns.back().name)));
  }
  return columns;
}

PredictionInput prepared_input(const model::Signature& signature,
                               table::Table table,
                               const std::string& name) {
  PredictionInput input = {std::move(table)};
  input.warnings.insert(input.warnings.end(), input.table.notes.begin(), input.table.notes.end());
  std::ranges::move(signature.prepare_table(input.table, name, &input.incomplete),
                    std::back_inserter(input.warnings));
  return input;
}

void check_drift(const model::Signature& signature, PredictionInput& input) {
  if (input.rows() >= model::kDriftRowsMin) {
    model::add_drift_warnings(
        signature.training, input.value_counts(signature), "", input.warnings);
  }
}

}  // namespace

InputCounts PredictionInput::value_counts(const model::Signature& signature) const {
  const model::Rows all = model::rows_from(0, table.rows());
  return model::count_inputs(signature, model::TableRows{&table, all, incomplete});
}

std::vector<std::string> PredictionInput::row_names(std::size_t first, std::size_t count) const {
  std::vector<std::string> names(items.empty() ? 0 : count);
  for (std::size_t n = 0; n < names.size(); ++n) {
    names[n] = items[first + n].name;
  }
  return names;
}

Diagnostics PredictionInput::all_warnings() const {
  Diagnostics all = warnings;
  if (!table.bad_rows.empty()) {
    const table::BadRow& first = table.bad_rows.front();
    all.push_back(Diagnostic{
        .code = "unusable_rows",
        .message = fmt::format("unusable rows are skipped: {} of {}, first at row {}: {}",
                               table.bad_rows.size(),
                               rows(),
                               first.row + 1,
                               first.message)});
  }
  return all;
}

bool takes_items(const ServedModel& model) {
  return model.backbone &&
         (model.backbone->input != InputKind::kTextTable || model.layout.embedding > 0);
}

bool reads_table_rows(const ServedModel& model, const std::string& name) {
  return !takes_items(model) || (model.has_encoder && model.layout.embedding == 0 &&
                                 (name == "-" || is_text_table_name(name)));
}

table::ReadOptions input_read_options(const model::Signature& signature,
                                      const table::ReadOptions& given,
                                      const std::vector<std::string>& keep) {
  const table::Header& header = signature.encoder.header();
  table::ReadOptions reading = header.read_options(given);
  reading.on_bad_rows = table::OnBadRows::kKeep;
  if (header.has_header) {  // Otherwise, columns are matched by position.
    std::set<std::string>& needed = reading.needed.emplace(signature.used_columns());
    for (const auto optional = signature.optional_columns(); const std::string& name : needed) {
      reading.record_keys[name] = optional.contains(name);
    }
    for (const auto* const names : {&header.targets, &header.identifiers, &keep}) {
      needed.insert(names->begin(), names->end());
    }
    needed.insert({header.weight, signature.group});
    needed.erase("");
  }
  return reading;
}

PredictionInput table_input(const model::Signature& signature,
                            table::Table table,
                            const std::string& name) {
  PredictionInput input = prepared_input(signature, std::move(table), name);
  model::require_usable_row(input.table.bad_rows, input.rows(), name);
  check_drift(signature, input);
  input.details = RowDetails::of(input.rows(), input.table.bad_rows);
  return input;
}

PredictionInput identified_table_input(const model::Signature& signature,
                                       table::Table table,
                                       const std::string& name,
                                       const std::vector<std::string>& keep) {
  PredictionInput input = table_part_input(signature, std::move(table), name, keep);
  model::require_usable_row(input.table.bad_rows, input.rows(), name);
  check_drift(signature, input);
  return input;
}

PredictionInput table_part_input(const model::Signature& signature,
                                 table::Table table,
                                 const std::string& name,
                                 const std::vector<std::string>& keep) {
  try {
    signature.name_columns(table);
  } catch (const Error& error) {
    throw with_context(name, error);
  }
  // The columns are copied before prepared_input() replaces invalid values.
  const std::vector<table::Column> passed =
      passed_columns(table, signature.encoder.header().identifiers, keep);
  PredictionInput input = prepared_input(signature, std::move(table), name);
  input.details = RowDetails::of(input.rows(), input.table.bad_rows, passed);
  if (signature.takes_items()) {
    input.items = table_texts(input.table, signature, {}, input.warnings);
  }
  return input;
}

Predictions predict_range(const model::Model& model,
                          const PredictionInput& input,
                          std::size_t first,
                          std::size_t count,
                          const model::PredictOptions& options) {
  if (!input.is_table()) {
    return predict_items(model, std::span(input.items).subspan(first, count), options);
  }
  const model::Rows rows = model::rows_from(first, count);
  return model.predict(model::TableRows{&input.table, rows, input.incomplete}, options);
}

}  // namespace gradmill::pipeline
