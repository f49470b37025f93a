#include "engine/predict/prediction_json.h"

#include "base/number_text.h"

namespace gradmill::engine {

std::string prediction_error_message(const PredictionsView& predictions, std::size_t row) {
  return std::string(row_error_text(predictions.error_at(row).value_or(RowError::kOverflow)));
}

std::vector<std::string> output_labels(const model::Signature& signature) {
  std::vector<std::string> labels = signature.labels;
  for (const auto& classes : signature.encoder.header().target_classes) {
    labels.insert(labels.end(), classes.begin(), classes.end());
  }
  return labels;
}

void append_json(std::string& to,
                 const PredictionsView& predictions,
                 std::size_t row,
                 const std::vector<std::string>& labels) {
  const std::optional<RowPrediction> predicted = predictions.at(row);
  if (!predicted) {
    to.append("{\"error\": \"").append(prediction_error_message(predictions, row)).append("\"}");
  } else if (predictions.layout.embedding > 0) {
    for (std::size_t k = 0; k < predicted->values.size(); ++k) {
      to.append(k == 0 ? "{\"embedding\": [" : ", ");
      to += number_text(static_cast<float>(predicted->values[k]));
    }
    to += "]}";
  } else if (predicted->values.size() == 1) {
    to.append("{\"value\": ").append(number_text(predicted->values.front())).append("}");
  } else if (!predicted->values.empty()) {
    for (std::size_t k = 0; k < predicted->values.size(); ++k) {
      to.append(k == 0 ? "{\"values\": [" : ", ").append(number_text(predicted->values[k]));
    }
    for (std::size_t k = 0; k < labels.size() / 2; ++k) {
      to.append(k == 0 ? "], \"labels\": [" : ", ");
      to += labels[target_label_index(k, predicted->values.at(k))];
    }
    to += "]}";
  } else {
    to.append("{\"class\": ").append(std::to_string(predicted->index));
    to.append(", \"label\": ").append(labels.at(predicted->index));
    to.append(", \"probability\": ").append(number_text(predicted->probability));
    for (std::size_t k = 0; k < predicted->probabilities.size(); ++k) {
      to.append(k == 0 ? ", \"probabilities\": {" : ", ").append(labels[k]).append(": ");
      to += number_text(predicted->probabilities[k]);
    }
    to += predicted->probabilities.empty() ? "}" : "}}";
  }
}

}  // namespace gradmill::engine
