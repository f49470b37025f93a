#include "pipeline/predict/class_decision.h"

#include <algorithm>
#include <cstring>
#include <numeric>
#include <tuple>

#include <fmt/core.h>

#include "base/error.h"
#include "base/formats/text.h"
#include "base/number.h"
#include "model/signature.h"

namespace gradmill::pipeline {

std::optional<Threshold> Threshold::parse(const std::string& text, const ServedModel& model) {
  if (text.empty()) {
    return std::nullopt;
  }
  const auto error = [](const std::string& cause) { return invalid_option("threshold", cause); };
  const std::size_t equals = text.rfind('=');
  const std::optional<double> least = parse_real<double>(text.substr(equals + 1));
  if (!least || !(*least >= 0 && *least <= 1)) {
    throw error(formats::in_quotes(text) + " is not P or LABEL=P, with P from 0 to 1");
  }
  if (model.labels.empty()) {
    throw error("it requires a classifier, but this is a regression model or has several labels");
  }
  if (model.layout.probabilities == 0) {
    throw error("nodes return only the top probability for this model; predict with its file");
  }
  if (equals != std::string::npos) {
    return Threshold{model::find_class_index(model.labels, text.substr(0, equals), "threshold"),
                     *least};
  }
  if (model.labels.size() != 2) {
    throw error(
        fmt::format("the model has {} classes; select one with LABEL=P", model.labels.size()));
  }
  return Threshold{model.positive_class, *least};
}

std::uint16_t Threshold::choose(std::vector<float> probabilities, std::size_t predicted) const {
  if (predicted != label && probabilities[label] < static_cast<float>(least)) {
    return static_cast<std::uint16_t>(predicted);
  }
  // Force the class to win or lose the argmax.
  probabilities[label] = probabilities[label] >= static_cast<float>(least) ? 2 : -1;
  return static_cast<std::uint16_t>(std::ranges::max_element(probabilities) -
                                    probabilities.begin());
}

void Threshold::apply(Predictions& predictions, const PredictionLayout& layout) const {
  for (std::size_t row = 0; row < predictions.classes.size() / layout.class_bytes(); ++row) {
    if (std::optional<RowPrediction> predicted = predictions.view(layout).at(row)) {
      const std::uint16_t index = choose(std::move(predicted->probabilities), predicted->index);
      std::memcpy(&predictions.classes[row * sizeof index], &index, sizeof index);
    }
  }
}

std::vector<std::uint16_t> top_classes(const RowPrediction& prediction, std::size_t count) {
  std::vector<std::uint16_t> classes(count == 0 ? 0 : prediction.probabilities.size());
  std::iota(classes.begin(), classes.end(), std::uint16_t{0});
  const auto end = classes.begin() + static_cast<std::ptrdiff_t>(std::min(count, classes.size()));
  std::ranges::partial_sort(classes, end, {}, [&](std::uint16_t index) {
    return std::tuple(index != prediction.index, -prediction.probabilities[index], index);
  });
  return {classes.begin(), end};
}

}  // namespace gradmill::pipeline
