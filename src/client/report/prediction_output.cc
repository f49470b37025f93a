#include "client/report/prediction_output.h"

#include <ostream>
#include <string>

#include <nlohmann/json.hpp>

#include "base/number_text.h"
#include "base/plain_text.h"
#include "client/report/json_output.h"
#include "client/report/metric_output.h"
#include "client/report/text.h"

namespace gradmill::client {
namespace {

using nlohmann::ordered_json;

constexpr const char* kIncomplete = "the row lacks a number that the model can take";
constexpr const char* kTooLarge = "the values of the row are too large for the model";

std::string in_json(const std::string& text) { return json_text(ordered_json(text), -1); }

void write_amounts(std::ostream& to, const std::vector<double>& amounts, Format format) {
  const bool is_json = format == Format::kJson;
  std::string numbers;
  for (const double amount : amounts) {
    numbers += numbers.empty() ? "" : is_json ? ", " : " ";
    numbers += number_text(amount);
  }
  if (!is_json) {
    to << numbers << '\n';
  } else if (amounts.size() == 1) {
    to << "{\"value\": " << numbers << '}';
  } else {
    to << "{\"values\": [" << numbers << "]}";
  }
}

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
  for (std::size_t k = 0; k < header.targets.size(); ++k) {
    const std::string unnamed = !model.labels.empty()        ? "label"
                                : header.targets.size() == 1 ? "value"
                                                             : "value " + std::to_string(k + 1);
    to_ << (k == 0 ? "" : ",") << csv_field(header.has_names ? header.targets[k] : unnamed);
  }
  for (const std::string& label : model.labels) {
    labels_.push_back(csv_field(label));
    to_ << ',' << csv_field("probability of " + label);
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
      to_ << (rows_ == 0 ? "\n" : ",\n") << "    ";
    }
    const bool is_incomplete = !prediction && predictions.is_incomplete(row);
    incomplete_ += is_incomplete ? 1U : 0U;
    format_ ? write_row(prediction, is_incomplete ? kIncomplete : kTooLarge)
            : write_csv_row(prediction);
    ++rows_;
    if (!prediction && ++errors_ == 1) {
      first_error_ = rows_;
    }
  }
  to_ << std::flush;
}

void PredictionOutput::write_row(const std::optional<RowPrediction>& prediction,
                                 const char* why_none) {
  if (!prediction && format_ == Format::kJson) {
    to_ << "{\"error\": " << in_json(why_none) << '}';
  } else if (!prediction) {
    to_ << "error: " << why_none << '\n';
  } else if (model_.layout.amounts > 0) {
    write_amounts(to_, prediction->amounts, *format_);
  } else if (format_ == Format::kJson) {
    to_ << "{\"class\": " << prediction->index << ", \"label\": " << labels_.at(prediction->index)
        << ", \"probability\": " << number_text(prediction->probability);
    for (std::size_t k = 0; k < prediction->probabilities.size(); ++k) {
      to_ << (k == 0 ? ", \"probabilities\": {" : ", ") << labels_[k] << ": "
          << number_text(prediction->probabilities[k]);
    }
    to_ << (prediction->probabilities.empty() ? "}" : "}}");
  } else {
    to_ << prediction->index << ' ' << labels_.at(prediction->index) << ' '
        << number_text(prediction->probability) << '\n';
  }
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
