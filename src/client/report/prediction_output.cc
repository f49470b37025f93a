#include "client/report/prediction_output.h"

#include <algorithm>
#include <ostream>
#include <string>
#include <utility>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/number_text.h"
#include "base/plain_text.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "engine/predict/prediction_json.h"
#include "table/read/formats/parquet_writer.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

std::string as_json(const std::string& text) { return json_text(ordered_json(text), -1); }

/// Lists the class labels in the order of engine::output_labels().
std::vector<std::string> class_names(const ServedModel& model, const table::Header& header) {
  std::vector<std::string> names = model.labels;
  for (const auto& classes : header.target_classes) {
    names.insert(names.end(), classes.begin(), classes.end());
  }
  return names;
}

/// Returns the JSON members `lower` and `upper`, which are arrays if there are several targets.
std::string interval_members(const evaluation::PredictionIntervals& intervals,
                             const std::vector<double>& values) {
  ordered_json lower;
  ordered_json upper;
  for (std::size_t k = 0; k < values.size(); ++k) {
    const auto interval = intervals.around(k, values[k]);
    lower.push_back(interval.lower);
    upper.push_back(interval.upper);
  }
  return fmt::format(R"("lower": {}, "upper": {})",
                     (values.size() == 1 ? lower.front() : lower).dump(),
                     (values.size() == 1 ? upper.front() : upper).dump());
}

}  // namespace

PredictionFormat prediction_format(const std::string& path, Format format) {
  if (table::is_parquet_path(path)) {
    return PredictionFormat::kParquet;
  }
  if (path == "-" || path.ends_with(".csv")) {
    return PredictionFormat::kCsv;
  }
  return format == Format::kJson ? PredictionFormat::kJson : PredictionFormat::kText;
}

PredictionOutput::PredictionOutput(std::ostream& to,
                                   const ServedModel& model,
                                   PredictionFormat format,
                                   PredictionContext context)
    : to_(to), model_(model), format_(format), context_(std::move(context)) {
  for (const std::string& label : class_names(model, context_.header)) {
    labels_.push_back(format == PredictionFormat::kJson ? as_json(label) : plain_value(label));
  }
  if (format_ == PredictionFormat::kJson) {
    to_ << "{\n  \"model\": " << as_json(model_.model) << ",\n  \"version\": " << model_.version
        << ",\n  \"predictions\": [";
  }
}

void PredictionOutput::write(const PredictionsView& predictions, std::uint32_t rows) {
  if (format_ == PredictionFormat::kCsv || format_ == PredictionFormat::kParquet) {
    pending_.classes += predictions.classes;
    pending_.values += predictions.values;
  }
  for (std::size_t row = 0; row < rows; ++row, ++rows_) {
    if (format_ == PredictionFormat::kJson) {
      write_json_row(predictions, row);
    } else if (format_ == PredictionFormat::kText) {
      write_text_row(predictions, row);
    }
    if (const std::optional<RowError> error = predictions.error_at(row); error && ++errors_ == 1) {
      first_error_ = fmt::format("row {}: {}", rows_ + 1, context_.details.error(rows_, *error));
    }
  }
  to_ << std::flush;
}

// The names are fixed, so that `job output` prints the same text without fetching the model.
void PredictionOutput::write_text_header() {
  for (std::size_t k = 0; k < context_.details.columns(); ++k) {
    to_ << plain_value(context_.details.name(k)) << ' ';
  }
  const std::size_t targets = model_.layout.target_count;
  for (std::size_t k = 1; k <= targets; ++k) {
    const std::string suffix = targets == 1 ? "" : fmt::format("_{}", k);
    to_ << (k == 1 ? "" : " ")
        << (is_multi_label() ? fmt::format("label{0} probability{0}", suffix) : "value" + suffix)
        << (context_.intervals ? fmt::format(" lower{0} upper{0}", suffix) : "");
  }
  to_ << (targets == 0 ? "class label probability\n" : "\n");
}

void PredictionOutput::write_text_row(const PredictionsView& predictions, std::size_t row) {
  // The header waits for the first row, so that a command that fails earlier leaves stdout empty.
  if (rows_ == 0) {
    write_text_header();
  }
  for (std::size_t k = 0; k < context_.details.columns(); ++k) {
    const std::string field = context_.details.field(rows_, k);
    to_ << (field.empty() ? "NA" : plain_value(field)) << ' ';
  }
  if (const std::optional<RowError> error = predictions.error_at(row)) {
    to_ << "error: " << plain_line(context_.details.error(rows_, *error)) << '\n';
    return;
  }
  const RowPrediction prediction = predictions.at(row).value();
  for (std::size_t k = 0; k < prediction.values.size(); ++k) {
    const double value = prediction.values[k];
    to_ << (k == 0 ? "" : " ");
    if (is_multi_label()) {
      to_ << labels_.at(engine::target_label_index(k, value)) << ' '
          << number_text(static_cast<float>(std::max(value, 1 - value)));
    } else {
      to_ << number_text(value);
    }
    if (context_.intervals) {
      const auto interval = context_.intervals->around(k, value);
      to_ << ' ' << number_text(interval.lower) << ' ' << number_text(interval.upper);
    }
  }
  if (prediction.values.empty()) {
    to_ << prediction.index << ' ' << labels_.at(prediction.index) << ' '
        << number_text(prediction.probability);
  }
  to_ << '\n';
}

void PredictionOutput::write_json_row(const PredictionsView& predictions, std::size_t row) {
  const RowDetails& details = context_.details;
  std::string text = rows_ == 0 ? "\n    " : ",\n    ";
  if (const std::optional<RowError> error = predictions.error_at(row)) {
    text += "{\"error\": " + as_json(details.error(rows_, *error));
  } else {
    engine::append_json(text, predictions, row, labels_);
    text.pop_back();  // Reopens the object.
    if (context_.intervals) {
      text += ", " + interval_members(*context_.intervals, predictions.at(row).value().values);
    }
  }
  for (std::size_t k = 0; k < details.columns(); ++k) {
    text.append(k == 0 ? ", \"input\": {" : ", ").append(as_json(details.name(k))).append(": ");
    text += as_json(details.field(rows_, k));
  }
  to_ << text << (details.columns() == 0 ? "}" : "}}");
}

std::string PredictionOutput::errors_notice() const {
  if (errors_ == 0) {
    return "";
  }
  return fmt::format(
      "rows without a prediction: {} of {}, first at {}", errors_, rows_, first_error_);
}

void PredictionOutput::end(const Metrics& metrics) {
  if (format_ == PredictionFormat::kCsv) {
    write_prediction_csv(to_, model_, context_, pending_.view(model_.layout));
  } else if (format_ == PredictionFormat::kParquet) {
    write_prediction_parquet(to_, model_, context_, pending_.view(model_.layout));
  } else if (format_ == PredictionFormat::kJson) {
    to_ << "\n  ]";
    if (const auto first = metrics.find(model_.layout.target_count > 0 ? "rmse" : "accuracy");
        first != metrics.end()) {
      to_ << ",\n  \"" << first->first << "\": " << ordered_json(first->second).dump()
          << ",\n  \"metrics\": " << json_text(metrics_to_json(metrics), -1);
    }
    to_ << "\n}\n";
  }
  to_ << std::flush;
}

}  // namespace gradmill::client
