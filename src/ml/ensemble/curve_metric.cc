#include "ml/ensemble/curve_metric.h"

#include "ml/ensemble/fit_record.h"
#include "ml/metrics/scores.h"
#include "ml/numerics/exact_math.h"

namespace gradmill::ml {

CurveMetric CurveMetric::named(std::string_view name, std::uint32_t positive_class) {
  for (std::uint32_t n = 0; n < kMetrics.size(); ++n) {
    if (name == kMetrics[n].name && name != metric_by_name("", kMetrics[n].objective).name) {
      return {n + 1, positive_class};
    }
  }
  return {};
}

std::optional<double> CurveMetric::score(HeldOut held_out) const {
  const std::size_t rows = held_out.rows.size();
  if (number == 0 || number > kMetrics.size() || positive_class > 1 || rows == 0) {
    return std::nullopt;
  }
  const Metric& metric = kMetrics[number - 1];
  const bool classifies = has_classes(metric.objective);
  const std::size_t width = held_out.outputs.size() / rows;
  if (width == 0 || held_out.truth.size() != (classifies ? rows : rows * width) ||
      (!held_out.weights.empty() && held_out.weights.size() != rows)) {
    return std::nullopt;
  }
  Scores scores(std::vector<std::string>(classifies ? width : 0), rows, false, positive_class);
  for (std::size_t row = 0; row < rows; ++row) {
    const std::span<double> outputs(&held_out.outputs[row * width], width);
    if (!classifies) {
      scores.add({&held_out.truth[row * width], width}, outputs, held_out.weight(row));
    } else if (const double label = held_out.truth[row];
               label >= 0 && label < static_cast<double>(width) && exact_softmax(outputs)) {
      scores.add(static_cast<std::uint32_t>(label),
                 static_cast<std::uint32_t>(most_probable_class(outputs)),
                 outputs,
                 held_out.weight(row));
    } else {
      return std::nullopt;
    }
  }
  return value_of(metric, scores.metrics());
}

}  // namespace gradmill::ml
