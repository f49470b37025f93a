// Models, as clients are told.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <wire/coordinator_types.h>

#include "coordinator/core/models/model_registry.h"
#include "protocol/metric.h"

namespace gradmill::coordinator {

/// The champion of each model, or its newest version if it has none; of the first `limit` whose
/// names come behind `after`.
[[nodiscard]] std::vector<wire::ModelSummary> report_models(const ModelRegistry& registry,
                                                            const std::string& after = {},
                                                            std::size_t limit = SIZE_MAX);
/// Versions of a model, newest first.
[[nodiscard]] std::vector<wire::ModelSummary> report_versions(const ModelRegistry& registry,
                                                              const std::string& model);
/// The version that `reference` stands for.
[[nodiscard]] wire::ModelDetails report_model(const ModelRegistry& registry,
                                              std::string_view reference);
[[nodiscard]] wire::AliasMove report_move(const AliasMove& move);

/// Puts the metric that decides among versions into a JobSummary or a ModelSummary.
template <class Summary>
void report_metric(const ModelVersion& version, Summary& summary) {
  const Metric& metric = metric_called(version.lineage.metric, version.objective);
  if (const std::optional<double> value = value_of(metric, version.lineage.metrics)) {
    summary.metric = {{std::string(metric.name), *value}};
  }
}

}  // namespace gradmill::coordinator
