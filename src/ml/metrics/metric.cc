#include "ml/metrics/metric.h"

#include <fmt/core.h>

#include "base/error.h"
#include "base/plain_text.h"

namespace gradmill {

const Metric& metric_by_name(std::string_view name, ml::Objective objective) {
  std::string known;
  for (const Metric& metric : kMetrics) {
    if (metric.objective != objective) {
      continue;
    }
    if (name.empty() || metric.name == name) {
      return metric;
    }
    known += (known.empty() ? "" : ", ") + std::string(metric.name);
  }
  throw Error(
      ErrorCode::kInvalidInput,
      Diagnostic{.code = "inapplicable_option",
                 .option = "metric",
                 .message = fmt::format("the metric {} is not available for {}; choose one of: {}",
                                        quoted_value(name, 64),
                                        ml::has_classes(objective)
                                            ? "classification"
                                            : "multi-label classification or regression",
                                        known)});
}

std::optional<double> value_of(const Metric& metric, const Metrics& metrics) {
  const auto found = metrics.find(std::string(metric.name));
  return found == metrics.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace gradmill
