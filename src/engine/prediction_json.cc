#include "engine/prediction_json.h"

#include "base/number_text.h"

namespace gradmill::engine {

const char* why_none(const PredictionsView& predictions, std::size_t row) {
  return predictions.is_incomplete(row) ? "the row lacks a number that the model can take"
                                        : "the values of the row are too large for the model";
}

void append_json(std::string& to,
                 const PredictionsView& predictions,
                 std::size_t row,
                 const std::vector<std::string>& labels) {
  const std::optional<RowPrediction> said = predictions.at(row);
  if (!said) {
    to.append("{\"error\": \"").append(why_none(predictions, row)).append("\"}");
  } else if (said->amounts.size() == 1) {
    to.append("{\"value\": ").append(number_text(said->amounts.front())).append("}");
  } else if (!said->amounts.empty()) {
    for (std::size_t k = 0; k < said->amounts.size(); ++k) {
      to.append(k == 0 ? "{\"values\": [" : ", ").append(number_text(said->amounts[k]));
    }
    to += "]}";
  } else {
    to.append("{\"class\": ").append(std::to_string(said->index));
    to.append(", \"label\": ").append(labels.at(said->index));
    to.append(", \"probability\": ").append(number_text(said->probability));
    for (std::size_t k = 0; k < said->probabilities.size(); ++k) {
      to.append(k == 0 ? ", \"probabilities\": {" : ", ").append(labels[k]).append(": ");
      to += number_text(said->probabilities[k]);
    }
    to += said->probabilities.empty() ? "}" : "}}";
  }
}

}  // namespace gradmill::engine
