#include "client/report/prediction_output.h"

#include <ostream>
#include <string>

#include <nlohmann/json.hpp>

#include "base/number_text.h"
#include "base/plain_text.h"
#include "client/report/formatting.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "engine/prediction_json.h"
#include "table/cell_text.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

std::string as_json(const std::string& text) { return json_text(ordered_json(text), -1); }

/// Returns the header line of the text format. It uses fixed names rather than those of the
/// training table, so that `predict` and `job output` print the same text.
std::string text_header(std::size_t regression_targets) {
  if (regression_targets <= 1) {
    return regression_targets == 0 ? "class label probability" : "value";
  }
  std::string header = "value_1";
  for (std::size_t k = 2; k <= regression_targets; ++k) {
    header += " value_" + std::to_string(k);
  }
  return header;
}

std::string as_csv(const std::string& text) {
  return csv_field(table::escape_for_spreadsheet(text));
}

}  // namespace

PredictionOutput::PredictionOutput(std::ostream& to, const ServedModel& model, Format format)
    : to_(to), model_(model), format_(format) {
  for (const std::string& label : model.labels) {
    labels_.push_back(format == Format::kJson ? as_json(label) : plain_value(label));
  }
  if (format_ == Format::kJson) {
    to_ << "{\n  \"model\": " << as_json(model_.model) << ",\n  \"version\": " << model_.version
        << ",\n  \"predictions\": [";
  }
}

PredictionOutput::PredictionOutput(std::ostream& to,
                                   const ServedModel& model,
                                   const table::Header& header)
    : to_(to), model_(model) {
  const std::vector<std::string> names =
      header.target_names(model.labels.empty() ? "value" : "label");
  for (std::size_t k = 0; k < names.size(); ++k) {
    to_ << (k == 0 ? "" : ",") << as_csv(names[k]);
  }
  for (const std::string& label : model.labels) {
    labels_.push_back(as_csv(label));
    to_ << ',' << as_csv("probability of " + label);
  }
  to_ << '\n';
}

void PredictionOutput::write_csv_row(const std::optional<RowPrediction>& prediction) {
  if (!prediction) {
    to_ << "NA"
        << std::string(labels_.empty() ? model_.layout.target_count - 1 : labels_.size(), ',')
        << '\n';
    return;
  }
  to_ << (labels_.empty() ? "" : labels_.at(prediction->index));
  for (const float probability : prediction->probabilities) {
    to_ << ',' << number_text(probability);
  }
  for (std::size_t k = 0; k < prediction->values.size(); ++k) {
    to_ << (k == 0 ? "" : ",") << number_text(prediction->values[k]);
  }
  to_ << '\n';
}

void PredictionOutput::write(const PredictionsView& predictions, std::uint32_t rows) {
  // The header waits for the first row, so that a command that fails earlier leaves stdout empty.
  if (format_ == Format::kText && rows_ == 0 && rows > 0) {
    to_ << text_header(model_.layout.target_count) << '\n';
  }
  for (std::size_t row = 0; row < rows; ++row) {
    const std::optional<RowPrediction> prediction = predictions.at(row);
    if (format_ == Format::kJson) {
      std::string text = rows_ == 0 ? "\n    " : ",\n    ";
      engine::append_json(text, predictions, row, labels_);
      to_ << text;
    } else if (!format_) {
      write_csv_row(prediction);
    } else if (prediction) {
      write_row(*prediction);
    } else {
      to_ << "error: " << engine::prediction_error_message(predictions, row) << '\n';
    }
    incomplete_ += !prediction && predictions.is_incomplete(row) ? 1U : 0U;
    ++rows_;
    if (!prediction && ++errors_ == 1) {
      first_error_ = rows_;
    }
  }
  to_ << std::flush;
}

void PredictionOutput::write_row(const RowPrediction& prediction) {
  for (std::size_t k = 0; k < prediction.values.size(); ++k) {
    to_ << (k == 0 ? "" : " ") << number_text(prediction.values[k]);
  }
  if (prediction.values.empty()) {
    to_ << prediction.index << ' ' << labels_.at(prediction.index) << ' '
        << number_text(prediction.probability);
  }
  to_ << '\n';
}

std::string PredictionOutput::errors_notice() const {
  if (errors_ == 0) {
    return "";
  }
  return "rows without a prediction: " + std::to_string(errors_) + " of " + std::to_string(rows_) +
         ", first at row " + std::to_string(first_error_) +
         (model_.backbone    ? ""
          : incomplete_ == 0 ? "; their values are too large for the model"
                             : "; they have missing or invalid numeric values");
}

void PredictionOutput::end(const Metrics& metrics) {
  if (format_ == Format::kJson) {
    to_ << "\n  ]";
    if (const auto first = metrics.find(model_.layout.target_count > 0 ? "rmse" : "accuracy");
        first != metrics.end()) {
      to_ << ",\n  \"" << first->first << "\": " << ordered_json(first->second).dump()
          << ",\n  \"metrics\": " << json_text(metrics_to_json(metrics), -1);
    }
    to_ << "\n}\n" << std::flush;
  }
}

}  // namespace gradmill::client
