#include "client/commands/prediction_input.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "table/read/formats/parquet_writer.h"
#include "table/read/read_table.h"

namespace gradmill::client {
namespace {

table::ReadOptions prediction_read_options(const table::Header& header, const RowOptions& options) {
  table::ReadOptions reading = header.read_options(options.reading);
  reading.on_bad_rows = table::OnBadRows::kKeep;
  reading.verbatim = header.identifiers;
  reading.verbatim.insert(reading.verbatim.end(), options.keep.begin(), options.keep.end());
  return reading;
}

/// Returns the columns to pass through. Absent identifiers are ignored, as no model needs them.
std::vector<const table::Column*> passed_columns(const table::Table& table,
                                                 const std::vector<std::string>& identifiers,
                                                 const std::vector<std::string>& keep) {
  std::set<std::string> absent(keep.begin(), keep.end());
  std::vector<const table::Column*> columns;
  for (const table::Column& column : table.columns) {
    if (absent.erase(column.name) > 0 || std::ranges::count(identifiers, column.name) > 0) {
      columns.push_back(&column);
    }
  }
  if (!absent.empty()) {
    throw invalid_input(
        fmt::format("--keep: the table has no column {}; its columns range from {} to {}",
                    formats::in_quotes(*absent.begin()),
                    formats::in_quotes(table.columns.front().name),
                    formats::in_quotes(table.columns.back().name)));
  }
  return columns;
}

PredictionInput checked_prediction_input(table::Table table,
                                         const std::string& name,
                                         const model::Signature& signature,
                                         const RowOptions& options) {
  PredictionInput input = {std::move(table)};
  signature.find_bad_rows(input.table, name);
  // The fields are copied before prepare_table() replaces invalid values.
  input.details = RowDetails::of(
      input.table,
      passed_columns(input.table, signature.encoder.header().identifiers, options.keep));
  signature.prepare_table(input.table, name, &input.incomplete);
  return input;
}

}  // namespace

PredictionInput read_prediction_input(const model::Signature& signature,
                                      const std::vector<std::string>& paths,
                                      const RowOptions& options) {
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    std::ranges::move(table::list_table_files(path), std::back_inserter(files));
  }
  return checked_prediction_input(
      table::read_table(files, prediction_read_options(signature.encoder.header(), options)),
      paths.front() == "-" ? "stdin" : paths.front(),
      signature,
      options);
}

PredictionInput parse_prediction_row(const model::Signature& signature,
                                     const std::string& row,
                                     const RowOptions& options) {
  table::ReadOptions reading = prediction_read_options(signature.encoder.header(), options);
  // A typed row does not have the layout of the training file.
  reading.format = options.reading.format.with_defaults(
      {.has_header = false, .na_values = reading.format.na_values});
  return checked_prediction_input(
      table::parse_table(row, "--row", reading), "--row", signature, options);
}

void reject_row_options(const RowOptions& options, const std::string& output) {
  if (!options.keep.empty() || options.interval || table::is_parquet_path(output) ||
      options.reading.format != table::TextFormat() || !options.reading.sheet.empty()) {
    throw invalid_input(
        "the input is read as images or texts; --keep, --interval, Parquet output and parsing "
        "options such as --delimiter apply only to table rows");
  }
}

}  // namespace gradmill::client
