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

void upgrade_metrics(Metrics& metrics, std::size_t classes) {
  if (const auto f1 = metrics.find("f1"); f1 != metrics.end()) {
    metrics["f1_macro"] = f1->second;
    if (classes == 2) {
      metrics.erase(f1);
    }
  }
}

}  // namespace gradmill
