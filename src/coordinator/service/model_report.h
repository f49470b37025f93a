// Converts the registry's entries to the reports that clients receive.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/scheduler/registry/model_registry.h"
#include "ml/metrics/metric.h"

namespace gradmill::coordinator {

/// Summarizes the first `limit` models whose names sort after `after`, each by its champion or else
/// by its newest version.
[[nodiscard]] std::vector<wire::ModelSummary> report_models(const ModelRegistry& registry,
                                                            const std::string& after = {},
                                                            std::size_t limit = SIZE_MAX);
/// Summarizes a model's versions, newest first.
[[nodiscard]] std::vector<wire::ModelSummary> report_versions(const ModelRegistry& registry,
                                                              const std::string& model);
/// Describes the version that `reference` resolves to.
[[nodiscard]] wire::ModelDetails report_model(const ModelRegistry& registry,
                                              std::string_view reference);
[[nodiscard]] wire::AliasMove report_move(const AliasMove& move);

/// Sets the model selection metric and the other metrics in a JobSummary or a ModelSummary.
template <class Summary>
void report_metric(const ModelVersion& version, Summary& summary) {
  const Metric& metric = metric_by_name(version.lineage.metric, version.objective);
  if (const std::optional<double> value = value_of(metric, version.lineage.metrics)) {
    summary.metric = {{std::string(metric.name), *value}};
  }
  for (const Metric& known : kMetrics) {
    if (const std::optional<double> value = value_of(known, version.lineage.metrics)) {
      summary.metrics.emplace(known.name, *value);
    }
  }
}

}  // namespace gradmill::coordinator
