#include "client/report/prediction_output.h"

#include <algorithm>
#include <ostream>
#include <string>

#include <fmt/core.h>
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
std::string text_header(std::size_t targets, bool is_multi_label) {
  if (targets <= 1) {
    return targets == 0 ? "class label probability" : "value";
  }
  std::string header;
  for (std::size_t k = 1; k <= targets; ++k) {
    header += k == 1 ? "" : " ";
    header +=
        is_multi_label ? fmt::format("label_{0} probability_{0}", k) : fmt::format("value_{}", k);
  }
  return header;
}

std::string as_csv(const std::string& text) {
  return csv_field(table::escape_for_spreadsheet(text));
}

/// Lists the class labels in the order of engine::output_labels().
std::vector<std::string> class_names(const ServedModel& model, const table::Header& header) {
  std::vector<std::string> names = model.labels;
  for (const auto& classes : header.target_classes) {
    names.insert(names.end(), classes.begin(), classes.end());
  }
  return names;
}

}  // namespace

PredictionOutput::PredictionOutput(std::ostream& to,
                                   const ServedModel& model,
                                   Format format,
                                   const table::Header& header)
    : to_(to), model_(model), format_(format) {
  for (const std::string& label : class_names(model, header)) {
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
    if (k < header.target_classes.size()) {
      to_ << ',' << as_csv("probability of " + names[k] + '=' + header.target_classes[k][1]);
    }
  }
  for (const std::string& label : class_names(model, header)) {
    labels_.push_back(as_csv(label));
  }
  for (const std::string& label : model.labels) {
    to_ << ',' << as_csv("probability of " + label);
  }
  to_ << '\n';
}

void PredictionOutput::write_csv_row(const std::optional<RowPrediction>& prediction) {
  if (!prediction) {
    const std::size_t columns =
        model_.labels.empty() ? std::max<std::size_t>(model_.layout.target_count, labels_.size())
                              : 1 + labels_.size();
    to_ << "NA" << std::string(columns - 1, ',') << '\n';
    return;
  }
  to_ << (model_.labels.empty() ? "" : labels_.at(prediction->index));
  for (const float probability : prediction->probabilities) {
    to_ << ',' << number_text(probability);
  }
  for (std::size_t k = 0; k < prediction->values.size(); ++k) {
    const double value = prediction->values[k];
    to_ << (k == 0 ? "" : ",");
    if (is_multi_label()) {
      to_ << labels_.at(engine::target_label_index(k, value)) << ',';
    }
    to_ << number_text(value);
  }
  to_ << '\n';
}

void PredictionOutput::write(const PredictionsView& predictions, std::uint32_t rows) {
  // The header waits for the first row, so that a command that fails earlier leaves stdout empty.
  if (format_ == Format::kText && rows_ == 0 && rows > 0) {
    to_ << text_header(model_.layout.target_count, is_multi_label()) << '\n';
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
    const double value = prediction.values[k];
    to_ << (k == 0 ? "" : " ");
    if (is_multi_label()) {
      to_ << labels_.at(engine::target_label_index(k, value)) << ' '
          << number_text(static_cast<float>(std::max(value, 1 - value)));
    } else {
      to_ << number_text(value);
    }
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
