#include "pipeline/predict/prediction_writer.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include <fmt/core.h>

#include "base/formats/npy_array.h"
#include "base/number_text.h"
#include "base/plain_text.h"
#include "pipeline/predict/class_decision.h"
#include "pipeline/predict/prediction_json.h"
#include "table/cell_text.h"

namespace gradmill::pipeline {
namespace {

bool has_inferred_type(const OutputColumn& column) {
  using Kind = OutputColumn::Kind;
  return column.kind == Kind::kInput || column.kind == Kind::kLabel ||
         column.kind == Kind::kTargetLabel;
}

table::ParquetColumn parquet_column(const OutputColumn& column, const RowDetails& details) {
  if (has_inferred_type(column)) {
    return {.name = column.name,
            .arrow_type =
                column.kind == OutputColumn::Kind::kInput ? details.arrow_type(column.index) : ""};
  }
  return {column.name, column.needs_prediction() ? table::ParquetColumn::kNumber : 0};
}

table::Fields input_column_names(table::Fields names) {
  if (std::ranges::all_of(names, &std::string::empty)) {
    for (std::size_t k = 0; k < names.size(); ++k) {
      names[k] = fmt::format("column {}", k + 1);
    }
  }
  return names;
}

/// Replaces the tabs in `lines` with padding, after growing `widths` to fit their fields.
std::string expand_tabs(std::string_view lines, std::vector<std::size_t>& widths) {
  constexpr std::size_t kPaddedWidthMax = 64;
  std::string text;
  for (const bool is_measured : {false, true}) {
    for (std::size_t at = 0, column = 0; at < lines.size();) {
      const std::size_t end = lines.find_first_of("\t\n", at);
      const std::string_view field = lines.substr(at, end - at);
      const bool is_last = lines.at(end) == '\n';
      const std::size_t width = is_last ? 0 : std::min(columns_of(field), kPaddedWidthMax);
      widths.resize(std::max(widths.size(), column + 1));
      widths[column] = std::max(widths[column], width);
      if (is_measured) {
        text.append(field).append(is_last ? "\n" : std::string(widths[column] - width + 2, ' '));
      }
      column = is_last ? 0 : column + 1;
      at = end + 1;
    }
  }
  return text;
}

}  // namespace

struct PredictionWriter::Row {
  std::string name;
  RowPrediction prediction;          // Empty if there is an error.
  std::vector<std::uint16_t> top{};  // Empty unless requested.
  std::string error{};
};

PredictionWriter::PredictionWriter(const OutputNames& names, OutputOptions options, Sink sink)
    : names_(names), options_(std::move(options)), sink_(std::move(sink)) {
  if (is_aligned()) {
    delimiter_.front() = '\t';  // Fields have their tabs escaped.
  } else if (is(OutputFormat::kText)) {
    delimiter_.assign(options_.has_names ? 2 : 1, ' ');  // Names contain single spaces.
  } else if (is(OutputFormat::kAppendedCsv)) {
    const char delimiter = options_.input->dialect.delimiter;
    delimiter_.front() = delimiter == ' ' ? ',' : delimiter;
    decimal_ = options_.input->decimal.value_or(delimiter == ';' ? ',' : '.');
  }
}

void PredictionWriter::write(const PredictionsView& predictions,
                             std::span<const std::string> row_names) {
  row_warnings_.add(predictions);
  for (std::size_t n = 0; n < predictions.rows(); ++n, ++rows_) {
    if (const std::optional<RowError> error = predictions.error_at(n); error && ++errors_ == 1) {
      first_error_ = fmt::format("row {}{}: {}",
                                 rows_ + 1,
                                 options_.has_names ? " (" + row_names[n] + ')' : "",
                                 options_.details.error(rows_, *error));
    }
  }
  if ((is(OutputFormat::kCsv) || is(OutputFormat::kParquet)) && !options_.has_names &&
      !options_.has_errors.has_value()) {
    deferred_.append(predictions.classes);
    deferred_.append(predictions.values);
  } else {
    add_rows(predictions, row_names);
    flush();
  }
}

void PredictionWriter::finish(std::span<const Diagnostic> warnings, std::string_view extra) {
  Predictions batch;
  bool has_classes = false;
  deferred_.replay([&](std::string_view part) {
    has_classes = !has_classes;
    (has_classes ? batch.classes : batch.values) = part;
    if (!has_classes) {
      add_rows(batch.view(names_.layout), {});
    }
  });
  if (rows_ == 0 && !is(OutputFormat::kText)) {
    start();
  }
  if (is(OutputFormat::kJson)) {
    buffer_ += "\n  ],\n  \"warnings\": [";
    for (const Diagnostic& warning : warnings) {
      buffer_.append(&warning == warnings.data() ? "" : ", ").append(diagnostic_json(warning));
    }
    const std::string_view members = extra.substr(1, extra.size() - 2);
    buffer_.append(members.empty() ? "]" : "],\n  ").append(members).append("\n}\n");
  }
  flush();
  if (parquet_) {
    parquet_->finish(typed_columns_, sink_);
  }
}

Diagnostics PredictionWriter::warnings(Diagnostics earlier) const {
  earlier = row_warnings_.appended_to(std::move(earlier));
  if (errors_ > 0) {
    earlier.push_back(
        Diagnostic{.code = "unusable_rows",
                   .message = fmt::format("rows without a prediction{}: {} of {}, first at {}",
                                          is(OutputFormat::kNpy) ? " (written as NaN)" : "",
                                          errors_,
                                          rows_,
                                          first_error_)});
  }
  return earlier;
}

// Labels and names are untrusted, so neither a terminal nor a spreadsheet may interpret them.
std::string PredictionWriter::escaped(const std::string& text) const {
  if (is(OutputFormat::kText)) {
    return plain_value(text);
  }
  return csv_field(is(OutputFormat::kParquet) ? text : plain_line(text));
}

std::string PredictionWriter::csv_field(const std::string& text) const {
  return is(OutputFormat::kParquet) ? table::exact_csv_field(text)
                                    : table::csv_field(text, delimiter_.front());
}

void PredictionWriter::start() {
  if (is(OutputFormat::kJson)) {
    constexpr std::size_t kUsualResponseBytes = 256;  // Most online requests have one row.
    buffer_.reserve(kUsualResponseBytes);
    buffer_.append("{\n  \"model\": ").append(names_.model_in_json);
    buffer_.append(",\n  \"version\": ").append(std::to_string(names_.version));
    buffer_.append(",\n  \"predictions\": [");
  } else if (is(OutputFormat::kNpy)) {
    buffer_ = formats::npy_header("<f4", {options_.rows, names_.layout.outputs()});
  } else {
    start_table();
  }
}

void PredictionWriter::start_table() {
  columns_ = output_columns(
      names_, options_, options_.has_names || options_.has_errors.value_or(errors_ > 0));
  for (const std::string& label : names_.labels) {
    labels_.push_back(escaped(label));
  }
  for (const OutputColumn& column : columns_) {
    typed_columns_.push_back(parquet_column(column, options_.details));
  }
  if (options_.is_part) {
    return;
  }
  if (is(OutputFormat::kParquet)) {
    parquet_.emplace();
    return;
  }
  if (is(OutputFormat::kAppendedCsv)) {
    buffer_ += "\xEF\xBB\xBF";  // Excel recognises UTF-8 only by its byte-order mark.
    add_input_fields(input_column_names(options_.input->names));
  }
  for (const OutputColumn& column : columns_) {
    buffer_.append(escaped(column.name)).append(delimiter_);
  }
  end_line();
}

void PredictionWriter::add_rows(const PredictionsView& predictions,
                                std::span<const std::string> row_names) {
  constexpr std::size_t kBufferBytes = 1U << 20U;
  for (std::size_t n = 0; n < predictions.rows(); ++n, ++formatted_rows_) {
    if (formatted_rows_ == 0) {
      start();
    }
    Row row = {options_.has_names ? row_names[n] : "", predictions.at(n).value_or(RowPrediction())};
    if (const std::optional<RowError> error = predictions.error_at(n)) {
      row.error = options_.details.error(formatted_rows_, *error);
    }
    if (is(OutputFormat::kJson)) {
      add_json_row(row);
    } else if (is(OutputFormat::kNpy)) {
      add_npy_row(row);
    } else {
      row.top = top_classes(row.prediction, options_.top);
      add_line(row, 0);
      for (std::size_t rank = 1; is(OutputFormat::kText) && rank < row.top.size(); ++rank) {
        add_line(row, rank);
      }
    }
    if (buffer_.size() >= kBufferBytes) {
      flush();
    }
  }
}

void PredictionWriter::add_json_row(const Row& row) {
  buffer_ += formatted_rows_ == 0 ? "\n    {" : ",\n    {";
  if (options_.has_names) {
    buffer_.append("\"name\": ").append(json_string(row.name)).append(", ");
  }
  if (row.error.empty()) {
    append_json_members(buffer_, row.prediction, names_, options_);
  } else {
    buffer_.append("\"error\": ").append(json_string(row.error));
  }
  const RowDetails& details = options_.details;
  for (std::size_t k = 0; k < details.columns(); ++k) {
    buffer_.append(k == 0 ? ", \"input\": {" : ", ").append(json_string(details.name(k)));
    buffer_.append(": ").append(json_string(details.field(formatted_rows_, k)));
  }
  buffer_ += details.columns() == 0 ? "}" : "}}";
}

void PredictionWriter::add_npy_row(const Row& row) {
  std::vector<float> floats = row.prediction.probabilities;
  for (const double value : row.prediction.values) {
    floats.push_back(static_cast<float>(value));
  }
  floats.resize(names_.layout.outputs(), std::numeric_limits<float>::quiet_NaN());
  buffer_.append(reinterpret_cast<const char*>(floats.data()), floats.size() * sizeof(float));
}

void PredictionWriter::add_line(const Row& row, std::size_t rank) {
  if (is(OutputFormat::kAppendedCsv)) {
    add_input_fields(options_.input->fields_of(formatted_rows_));
  }
  for (std::size_t k = 0; k < columns_.size(); ++k) {
    const OutputColumn& column = columns_[k];
    if (row.error.empty() || !column.needs_prediction()) {
      const std::string text = field(column, row, rank);
      if (is(OutputFormat::kParquet) && has_inferred_type(column)) {
        typed_columns_[k].admit(text);
      }
      buffer_.append(text).append(delimiter_);
    } else if (is(OutputFormat::kText)) {
      buffer_.append("error: ").append(plain_line(row.error)).append(delimiter_);
      break;
    } else {
      buffer_.append(is(OutputFormat::kAppendedCsv) ? "NA" : "").append(delimiter_);
    }
  }
  end_line();
}

void PredictionWriter::add_input_fields(const table::Fields& fields) {
  for (const std::string& text : fields) {
    buffer_.append(csv_field(text)).append(delimiter_);
  }
}

void PredictionWriter::end_line() {
  buffer_.resize(buffer_.size() - delimiter_.size());
  buffer_ += is(OutputFormat::kAppendedCsv) ? "\r\n" : "\n";
}

std::string PredictionWriter::field(const OutputColumn& column,
                                    const Row& row,
                                    std::size_t rank) const {
  using Kind = OutputColumn::Kind;
  const RowPrediction& prediction = row.prediction;
  const std::vector<double>& values = prediction.values;
  const std::size_t k = column.index;
  const auto ranked_class = [&] { return row.top.empty() ? prediction.index : row.top[rank + k]; };
  const auto number = [&](auto value) {
    if (is_aligned()) {
      const bool is_probability =
          column.kind == Kind::kProbability || column.kind == Kind::kTargetProbability;
      return is_probability ? fmt::format("{:.4f}", value)
                            : fmt::format("{:.{}g}", value, std::abs(value) < 1e6F ? 6 : 10);
    }
    std::string text = number_text(value);
    if (decimal_ != '.') {
      std::ranges::replace(text, '.', decimal_);
      text = csv_field(text);
    }
    return text;
  };
  switch (column.kind) {
    case Kind::kName:
      return escaped(row.name);
    case Kind::kInput: {
      const std::string text = options_.details.field(formatted_rows_, k);
      return is(OutputFormat::kText) ? escaped(text.empty() ? "NA" : text) : csv_field(text);
    }
    case Kind::kError:
      return escaped(plain_line(row.error));
    case Kind::kClass:
      return std::to_string(ranked_class());
    case Kind::kLabel:
      return labels_.at(ranked_class());
    case Kind::kProbability:
      return number(row.top.empty() ? prediction.probability
                                    : prediction.probabilities[ranked_class()]);
    case Kind::kClassProbability:
      return number(prediction.probabilities[k]);
    case Kind::kValue:
      return names_.layout.embedding > 0 ? number(static_cast<float>(values[k]))
                                         : number(values[k]);
    case Kind::kTargetLabel:
      return labels_.at(target_label_index(k, values[k]));
    case Kind::kTargetProbability:
      return number(static_cast<float>(std::max(values[k], 1 - values[k])));
    case Kind::kLower:
      return number(options_.intervals.value().around(k, values[k], prediction.scales).lower);
    case Kind::kUpper:
      return number(options_.intervals.value().around(k, values[k], prediction.scales).upper);
  }
  return {};
}

void PredictionWriter::flush() {
  if (is_aligned()) {
    buffer_ = expand_tabs(buffer_, widths_);
  }
  parquet_ ? parquet_->append_csv(buffer_) : sink_(buffer_);
  buffer_.clear();
}

}  // namespace gradmill::pipeline
