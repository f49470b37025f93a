// The Prometheus metrics of input monitoring.
#pragma once

#include "protocol/input_statistics.h"
#include "serving/rest/metric_families.h"

namespace gradmill::rest {

/// Adds the series of one model version, at most about 600. No label comes from a request.
void add_input_metrics(MetricFamilies& all,
                       const std::string& name,
                       std::uint32_t version,
                       const InputStatistics& inputs);

}  // namespace gradmill::rest
