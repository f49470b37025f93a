#include "client/report/prediction_output.h"

#include <ostream>
#include <string>

#include <nlohmann/json.hpp>

#include "base/number_text.h"
#include "base/plain_text.h"
#include "client/report/figures.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "engine/prediction_json.h"
#include "table/cell_text.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

std::string in_json(const std::string& text) { return json_text(ordered_json(text), -1); }

std::string in_csv(const std::string& text) { return csv_field(table::for_spreadsheets(text)); }

}  // namespace

PredictionOutput::PredictionOutput(std::ostream& to, const ServedModel& model, Format format)
    : to_(to), model_(model), format_(format) {
  for (const std::string& label : model.labels) {
    labels_.push_back(format == Format::kJson ? in_json(label) : plain_value(label));
  }
  if (format_ == Format::kJson) {
    to_ << "{\n  \"model\": " << in_json(model_.model) << ",\n  \"version\": " << model_.version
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
    to_ << (k == 0 ? "" : ",") << in_csv(names[k]);
  }
  for (const std::string& label : model.labels) {
    labels_.push_back(in_csv(label));
    to_ << ',' << in_csv("probability of " + label);
  }
  to_ << '\n';
}

void PredictionOutput::write_csv_row(const std::optional<RowPrediction>& prediction) {
  if (!prediction) {
    to_ << "NA" << std::string(labels_.empty() ? model_.layout.amounts - 1 : labels_.size(), ',')
        << '\n';
    return;
  }
  to_ << (labels_.empty() ? "" : labels_.at(prediction->index));
  for (const float probability : prediction->probabilities) {
    to_ << ',' << number_text(probability);
  }
  for (std::size_t k = 0; k < prediction->amounts.size(); ++k) {
    to_ << (k == 0 ? "" : ",") << number_text(prediction->amounts[k]);
  }
  to_ << '\n';
}

void PredictionOutput::write(const PredictionsView& predictions, std::uint32_t rows) {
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
      to_ << "error: " << engine::why_none(predictions, row) << '\n';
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
  for (std::size_t k = 0; k < prediction.amounts.size(); ++k) {
    to_ << (k == 0 ? "" : " ") << number_text(prediction.amounts[k]);
  }
  if (prediction.amounts.empty()) {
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
         ", the first of them row " + std::to_string(first_error_) +
         (incomplete_ == 0 ? "; their values are too large for the model"
                           : "; they lack numbers that the model can take");
}

void PredictionOutput::end(const Metrics& metrics) {
  if (format_ == Format::kJson) {
    to_ << "\n  ]";
    if (const auto first = metrics.find(model_.layout.amounts > 0 ? "rmse" : "accuracy");
        first != metrics.end()) {
      to_ << ",\n  \"" << first->first << "\": " << ordered_json(first->second).dump()
          << ",\n  \"metrics\": " << json_text(metrics_in_json(metrics), -1);
    }
    to_ << "\n}\n" << std::flush;
  }
}

}  // namespace gradmill::client
